# A release that fails in the second zone can be fixed by the next. The order, hooks and a shared PDB do not block each other.
needs behaviours

Given two zones with hooks and one PodDisruptionBudget
for zone in a b; do
    neoset "zone-$zone" replicas=2 podDisruptionBudget=db "$(order a b)" "$(hook beforeUpdate "done")" "$(hook afterUpdate "done")"
done
pdb db 3 zone-a zone-b
for zone in a b; do wait_until settled "zone-$zone"; done
from_now
When the first has OnDelete
edit zone-a type=OnDelete image=app:v2
set_image zone-b app:crash
Then the second waits
wait_until waits_for zone-b zone-a Held
When the release passes the first zone, and crashes in the second
edit zone-a type=InPlace
wait_until 180 images_are zone-b app:v1 app:crash
wait_until pod_ready zone-b-1 False
And a fix follows
for zone in a b; do set_image "zone-$zone" app:v3; done
Then the failing pod gets it first, and the rest in order
wait_until 180 images_are zone-a app:v2 app:v3
assert images_are zone-b app:v1 app:v3
wait_until 180 completed zone-b
assert completed zone-a
assert always_ready 'zone-a|zone-b' 3
