# One edit moves ordinals.start and brings a bad image. A StatefulSet's first new member fails, so its old ones stay. A NeoSet's new
# members start on the current revision, so its old ones wait for the canary.

Given two NeoSets of two pods from ordinal 2
for set in up down; do neoset "$set" replicas=2 'ordinals={"start":2}'; done
for set in up down; do wait_until settled "$set" 2; done
pause_for 2
When one start is raised and one lowered, together with an image that is never ready
edit up ordinals.start=4 image=app:unready
edit down ordinals.start=0 image=app:unready
wait_until images_are up app:v1 app:v1 app:v1 app:unready
wait_until images_are down app:v1 app:unready app:v1 app:v1
Then the old members stay
stays 3 pods_are up "2 3 4 5"
assert pods_are down "0 1 2 3"
When the correction is wrong too
pause_for 2
set_image down app:unready2
wait_until images_are down app:v1 app:unready2 app:v1 app:v1
Then they still stay
stays 3 pods_are down "0 1 2 3"
When the image is corrected
for set in up down; do set_image "$set" app:v2; done
Then they go
wait_until 120 pods_are up "4 5"
wait_until 120 pods_are down "0 1"
for set in up down; do wait_until completed "$set"; done
