# The journal records that each pod of a new NeoSet became available, also when the status counts several of them in one write.
needs behaviours

Given three pods that start together, and are not ready yet
neoset db podManagementPolicy=Parallel behaviour=never-ready
wait_until pods_are db "0 1 2"
When they become ready one after the other
behave db-0 ok
wait_until status_is db doneOrdinals '[0]'
behave db-1 ok
wait_until status_is db doneOrdinals '[0,1]'
behave db-2 ok
wait_until settled db
Then no wait was abandoned
outcomes_are() { is "$*" "$("$build/neoset-audit" export waits -o jsonl --journal "$journal" | gojq -r .outcome | paste -sd ' ')"; }
wait_until outcomes_are "done" "done" "done"
