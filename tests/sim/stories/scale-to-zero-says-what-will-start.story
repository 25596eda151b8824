# After a failed release, a stopped NeoSet says which version its members will start on, and how to start them on the template.
needs behaviours

sets='one db-a db-b'
Given a release that has crashed, and stopped NeoSets
neoset one podManagementPolicy=Parallel
for set in db-a db-b; do neoset "$set" podManagementPolicy=Parallel "$(order a b)"; done
for set in $sets; do wait_until settled "$set"; done
for set in $sets; do set_image "$set" app:crash; done
for set in $sets; do wait_until status_is "$set" coldStart Refused; done
for set in $sets; do scale "$set" 0 && wait_until pods_are "$set" ""; done
Then each names the old version
for set in $sets; do wait_until why_says "$set" "will start on .*app:v1.*neosetctl restart $set"; done
When the user follows that advice
for set in $sets; do neosetctl restart "$set" >/dev/null && pause_for 3; done
assert message_says db-b "While an earlier NeoSet .* will start on app:v1.*neosetctl skip-order db-b"
neosetctl skip-order db-b >/dev/null
pause_for 12
for set in $sets; do scale "$set" 3; done
Then all start on the template
for set in $sets; do wait_until images_are "$set" app:crash app:crash app:crash; done
