# A rollback reaches each NeoSet of a group in which no pod is Ready, without waiting for the order.
needs behaviours

Given two NeoSets in order that have completed a second release
for set in db-a db-b; do neoset "$set" timeout=300 "$(order a b)"; done
for set in db-a db-b; do wait_until settled "$set"; done
for set in db-a db-b; do set_image "$set" app:v2; done
wait_until 120 completed db-b
pause_for 8
When all pods hang, and both are rolled back
for pod in db-{a,b}-{0,1,2}; do behave "$pod" never-ready; done
pause_for 8
for set in db-a db-b; do set_image "$set" app:v1; done
Then a majority of each has the template
for set in db-a db-b; do wait_until 45 images_are "$set" app:v2 app:v1 app:v1; done
