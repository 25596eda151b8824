# A hook's pod on a lost node never ends. It must not keep a reservation, or no node of a healthy database could be drained.
needs behaviours

hook_runs() { message_says "$1" 'hook for .* is running' && hook_pod=$(status "$1" 'hooks[] | select(.state == "Running").pod'); }

Given a beforeUpdate and an afterUpdate that run
neoset before replicas=2 podDisruptionBudget=before "$(hook beforeUpdate hang 20)"
neoset after replicas=2 podDisruptionBudget=after "$(hook afterUpdate hang 20)"
for set in before after; do
    wait_until settled "$set"
    pdb "$set" 1 "$set"
    wait_until allows "$set" 1
done
When their nodes fall silent
lost=()
for set in after before; do
    set_image "$set" app:v2
    wait_until hook_runs "$set"
    assert reserved_are "$set" "$set-1"
    behave "$hook_pod" node-lost
    lost+=("$hook_pod")
done
Then the untouched pod is released when its hook has timed out, and stays so
wait_until 40 allows before 1
stays 70 allows before 1
wait_until reports before Stalled NodeLost
assert message_says before "hook pod ${lost[1]} .* node .*out-of-service"
assert images_are before app:v1 app:v1
And the updated pod is released after three times the timeout, and each attempt ends
wait_until 120 reports after Stalled HookFailed
wait_until message_says after "did not start within 20 s.*hook pod ${lost[0]} .* node"
wait_until allows after 1
When those pods are removed, as by the taint
from_now
edit before "$(hook beforeUpdate done)"
edit after "$(hook afterUpdate done)"
for pod in "${lost[@]}"; do delete pod "$pod" now; done
Then the disruption is reserved again, and the rollouts complete
wait_until reserved_are before before-1
for set in before after; do wait_until 120 completed "$set"; done
