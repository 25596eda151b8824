# SPDX-License-Identifier: Apache-2.0
# Compares $plans with the journal's entries. Every write to a pod or PVC must have its row, in the order of the batches.
# If the rollout has finished, every row must have its write.

# A retry or a repair follows a failure, which no plan predicts.
def action:
    (.detail.fingerprint // "" | split("/")[0]) as $purpose
    | if $purpose == "announce" then null
      elif .action == "update-in-place" then (if .detail.lowers_availability then "restart" else "patch" end)
      elif .action == "resize-pod" then (if .detail.lowers_availability then "restart" else "resize" end)
      elif .action == "grow-claim" then "grow"
      elif .action == "create-pod" and $purpose == "create" then "create"
      elif .action == "delete" and .object == "Pod" then {recreate: "recreate", scale: "delete", retry: "retry", repair: "retry"}[$purpose // ""]
      else null end;

# A recreation includes its create, and a resize its patch. A resize that restarts a container is a restart.
# A planned resize may fall back to a recreation.
def merged:
    reduce .[] as $write ([];
        (map(.target == $write.target) | rindex(true)) as $last
        | if $last == null then . + [$write]
          elif (.[$last].action | IN("recreate", "retry")) and $write.action == "create" then .
          elif .[$last].is_resize and $write.action == "patch" then .
          elif .[$last].is_resize and $write.action == "recreate" then .[$last].action = "recreate"
          elif .[$last].action == "resize" and $write.action == "restart" then .[$last].action = "restart"
          else . + [$write] end)
    | map(select(.action != "retry"));

# No plan knows which pods a hook will postpone. Once one is, a row may deviate only as it has announced: the postponed pod loses
# its batch, and a pod that the partition held may be updated instead. Together, these rows get as many writes as were planned.
def after_postponing($pods):
    def may_step_in: .why | contains("may take a postponed pod");
    any(may_step_in) as $may_be_held
    | map(if $pods != [] and may_step_in then . + {action: (.why | capture("then (?<a>[a-z]+)").a), is_optional: true, steps_in: true}
          elif (.target | IN($pods[])) and (.why | contains("may change the order")) then . + {batch: null, is_optional: $may_be_held}
          else . end);

# The resize of a planned restart comes before the hook, so a postponed pod has had it. It is not that pod's update.
def is_resize_before_hook($rows):
    .target as $pod
    | .action == "resize"
      and any($rows[]; .target == $pod and .action == "restart" and .is_optional and (.steps_in | not) and (.why | test("requests|limits")));

(map(select(.kind == "applied") | {key: "\(.step)", value: true}) | from_entries) as $applied
| map(select(.kind == "intent" and $applied["\(.step)"]) | {seq, target: .name, action: action, is_resize: (.action == "resize-pod")} | select(.action)) as $all
| map(select(.kind == "intent" and $applied["\(.step)"]) | {seq} + (.reason // "" | capture("hook for (?<pod>\\S+) postponed"))) as $postponed
| $plans | map(. as $plan
    | (.rows | map(select(.target)) | after_postponing($postponed | map(select(.seq > $plan.after and .seq <= $plan.until).pod))) as $rows
    | ($all | map(select(.seq > $plan.after and .seq <= $plan.until and (.target | test("(^|-)\($plan.set)-[0-9]+$")))) | merged
        | map(select(is_resize_before_hook($rows) | not))
        | map(. as $write | .row = ($rows | map(select(.target == $write.target and (.action == $write.action or [.action, $write.action] == ["resize", "recreate"]))) | first))) as $writes
    | ($writes | map(.row.batch // empty)) as $batches
    | ($rows | map(select(.is_optional and (.steps_in | not))) | length) as $places
    | ($writes | map(select(.row.is_optional)) | length) as $taken
    | {writes: ($writes | map(select(.row)) | length), wrong: [
        ($writes[] | select(.row | not) | "\(.action) of \(.target) is not in the plan"),
        (select($batches != ($batches | sort)) | "the batches came in the order \($batches)"),
        (select($taken > $places or ($plan.finished and $taken < $places)) | "\($taken) updates took the place of \($places) postponed"),
        (select($plan.finished) | $rows - ($writes | map(.row)) | .[] | select(.is_optional or (.action | IN("held", "refused")) | not) | "\(.action) of \(.target) did not happen")
        | "\($plan.step): \(.)"]})
| {plans: length, writes: (map(.writes) | add), wrong: map(.wrong[])}
