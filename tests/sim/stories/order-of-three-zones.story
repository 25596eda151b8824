# Zones go one at a time, and back in the reverse order. A pause or an outage in one holds the next.
needs behaviours

updates_were() { # image pod...
    is "${*:2}" "$(pod_events | gojq -r --arg image "$1" '.object | select(.spec.containers[0].image == $image).metadata.name |
        select(startswith("zone-"))' | awk '!seen[$0]++' | xargs)"
}

Given three zones with hooks
for zone in a b c; do neoset "zone-$zone" replicas=1 "$(order a b c)" "$(hook beforeUpdate "done")"; done
for zone in a b c; do wait_until settled "zone-$zone"; done
When a release arrives while the second is paused
from_now
edit zone-b pause=true
for zone in c b a; do set_image "zone-$zone" app:v2; done
Then the third waits for it, and runs no hook
wait_until completed zone-a
wait_until waits_for zone-c zone-b Held
assert steps_were zone-c
When the first has an outage
behave zone-a-0 never-ready
wait_until pod_ready zone-a-0 False
edit zone-b pause=false
Then the second waits
wait_until waits_for zone-b zone-a Unavailable
behave zone-a-0 ''
wait_until 120 completed zone-c
assert updates_were app:v2 zone-a-0 zone-b-0 zone-c-0
assert always_ready 'zone-a|zone-b|zone-c' 2
When the release is rolled back
from_now
for zone in a b c; do set_image "zone-$zone" app:v1; done
wait_until 120 completed zone-a
Then the last zone goes first
assert updates_were app:v1 zone-c-0 zone-b-0 zone-a-0
When it is deployed again, and the controller restarts in between
from_now
for zone in c b a; do set_image "zone-$zone" app:v2; done
wait_until images_are zone-a app:v2
kill_controller
start_controller
wait_until 120 completed zone-c
Then it goes forward again
assert updates_were app:v2 zone-a-0 zone-b-0 zone-c-0
assert always_ready 'zone-a|zone-b|zone-c' 2
