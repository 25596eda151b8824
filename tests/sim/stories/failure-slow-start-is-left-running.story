# A database may upgrade its files for longer than its deadline. The rollout fails, but the pod is not deleted while its new container
# runs: only its own probes can tell that the start hangs. `why` names the log before the undo.

Given two NeoSets whose pods have two seconds to become ready, one of which recreates its pods
neoset db replicas=1 timeout=2
neoset re replicas=1 timeout=2 type=Recreate
for set in db re; do wait_until settled "$set" 1; done
When the new containers run, and are not ready by then
for set in db re; do set_image "$set" app:unready; done
# In the crash matrix, the writes for one NeoSet kill the controller, which gives the deadline of the other 60 s more.
for set in db re; do wait_until 200 message_says "$set" 'not recreated while it is starting'; done
before="$(uids db) $(uids re)"
Then both have failed, and keep their pods past the first retry
stays 15 phase_is db Failed
assert phase_is re Failed
assert is "$before" "$(uids db) $(uids re)"
And the advice begins with the log, and warns of the undo
assert why_says db 'Next: kubectl logs -c app db-0 .*readinessTimeoutSeconds.*undo.*upgraded data'
