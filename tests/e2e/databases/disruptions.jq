# Reads the watch events of a namespace's pods, in order, and sums up how the members of $db were taken down.
#
# A member is behind from its eviction or update until an afterUpdate hook for it has exited with 0. The figures:
#   evictions        of members, Ready or not: a drain can take the member that is being updated
#   updates          members that were taken down in another way
#   whileBehind      evictions and updates while another member was behind; always high without hooks
#   fewestReady      members
#   leastReadySeconds  the shortest time that a replacement had been Ready at the next eviction
def condition($type): first(.status.conditions[]? | select(.type == $type)) // {};
def time: .lastTransitionTime | fromdate;
def variable($name): first(.spec.containers[0].env[]? | select(.name == $name).value) // null;
def is_evicted: condition("DisruptionTarget").reason == "EvictionByEvictionAPI";
def is_going: is_evicted or .metadata.deletionTimestamp != null or condition("apps.neo.io/in-place-ready").status == "False";
def is_ready: condition("Ready").status == "True" and (is_going | not);

def take_down($pod):
    $pod.metadata.name as $name
    | .whileBehind += (if .behind | del(.[$name]) | length > 0 then 1 else 0 end)
    | .behind[$name] = true
    | if $pod | is_evicted then
        .evictions += 1
        | .readySeconds += [.pods[.evicted | keys[] | select(. != $name)] | select(is_ready)
            | ($pod | condition("DisruptionTarget") | time) - (condition("Ready") | time)]
        | .evicted[$name] = true
      else .updates += 1 end;

reduce (inputs | .object) as $pod ({pods: {}, behind: {}, evicted: {}, hooks: {}, evictions: 0, updates: 0, whileBehind: 0};
    $pod.metadata.name as $name
    | if $pod.metadata.labels.app == $db then
        .pods[$name] as $was
        | if $was.metadata.uid == $pod.metadata.uid and ([$was, $pod] | map(is_evicted) == [false, true] or map(is_going) == [false, true])
          then take_down($pod) end
        | .pods[$name] = $pod
        | if .pods | length == 3 then .fewestReady = ([.fewestReady // 3, ([.pods[] | select(is_ready)] | length)] | min) end
      elif ($pod | variable("NEOSET_HOOK")) == "afterUpdate" and $pod.status.containerStatuses[0].state.terminated.exitCode == 0
        and (.hooks[$pod.metadata.uid] | not) then
        .hooks[$pod.metadata.uid] = true | del(.behind[$pod | variable("NEOSET_POD")])
      end)
| {evictions, updates, whileBehind, fewestReady, leastReadySeconds: (.readySeconds // [] | min)}
