# Two NeoSets that change one field at the same time keep or drop that change together, whatever its values.

Given a release without a name, which gives each NeoSet another checksum
for set in db-a db-b; do neoset "$set" replicas=1 "$(order a b)" label.sum=old; done
for set in db-a db-b; do wait_until settled "$set"; done
edit db-a pause=true label.sum=a2
edit db-b label.sum=b2
wait_until waits_for db-b db-a Held
When only the first gets a further checksum, while no controller runs
kill_controller
edit db-a pause=false label.sum=a3
start_controller
Then the second waits, also with another change on top
wait_until 120 waits_for db-b db-a ChangeDropped
edit db-b 'template.spec.containers.0.env=[{"name": "TWICE", "value": "1"}, {"name": "TWICE", "value": "2"}]'
wait_until waits_for db-b db-a ChangeDropped
And the status has no value of the template
assert matches '^\{"db-a":\{"[0-9a-f]{12}":"[0-9a-f]{12}"\}\}$' "$(status db-b 'sharedChanges | tojson')"
And it goes on once it has dropped the change too
edit db-b label.sum=b3
wait_until completed db-b
assert status_is db-b sharedChanges null
When the first has had a new image, and both then get the old one with new checksums
set_image db-a app:v2
wait_until completed db-a
edit db-a pause=true image=app:v1 label.sum=a4
edit db-b label.sum=b4
wait_until waits_for db-b db-a Held
Then that change is shared too
edit db-a pause=false label.sum=a5
wait_until 120 waits_for db-b db-a ChangeDropped
edit db-b label.sum=b3
wait_until completed db-b
