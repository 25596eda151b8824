# A pod that is evicted whenever it runs is recreated within seconds each time, but not in a hot loop (kubernetes 89067). The back-off
# is known only to the running controller: one that is started again begins with the shortest.
needs behaviours one-life

Given two pods that the node throws out soon after they start
neoset db replicas=2 behaviour=evict podManagementPolicy=Parallel
wait_until lived db-0 "^[2-9]$"
When half a minute goes by
pause_for 30
Then they were recreated about once in five seconds
assert lived db-0 '^([5-9]|10)$'
