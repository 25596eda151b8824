# Decides for resize.sh which PVCs to expand, or why not. It has the same rules as volume_decide(), and the cases in
# tests/unit/volume/cases run through both. Runs on jq 1.6 and newer. jq's numbers are doubles, so large integers are strings of
# digits, or for arithmetic arrays of 7-digit limbs.
#
# Input: RESIZE_DECLARED, $lives (a StatefulSet or null for each entry) and $claims (a list response). Output: lines of
# tab-separated fields that start with a keyword; they are listed at the end.

# --- sizes: an exact count of nano-units, as digits without leading zeros -----------------------------------------

def strip: sub("\\A0+(?=.)"; "");
def zeros(n): if n > 0 then "0" * n else "" end;
def limbs: . as $digits | [range(length; 0; -7) as $stop | $digits[([$stop - 7, 0] | max):$stop] | tonumber];
def digits: (map(tostring | zeros(7 - length) + .) | reverse | join("")) | strip;
# Multiplies limbs by factor and adds carried. Both must be small.
def times(factor; carried):
    reduce .[] as $limb ({out: [], carry: carried};
        ($limb * factor + .carry) as $value | .carry = ($value / 10000000 | floor) | .out += [$value - .carry * 10000000])
    | .out + (if .carry > 0 then [.carry] else [] end);
def less(a; b): a as $a | b as $b | ($a | length) < ($b | length) or (($a | length) == ($b | length) and $a < $b);

# Multiplies digits by 10^n. A fraction of a nano-unit is rounded up.
def shift(n):
    if . == "0" then "0"
    elif n >= 0 then . + zeros(n)
    else (length + n) as $keep
    | (if $keep > 0 then .[0:$keep] else "0" end) as $head
    | (if $keep > 0 then .[$keep:] else . end) as $tail
    | if ($tail | test("[1-9]")) then $head | limbs | times(1; 1) | digits else $head end
    end;

def binary: {Ki: 1, Mi: 2, Gi: 3, Ti: 4, Pi: 5, Ei: 6};
def decimal: {"": 0, n: -9, u: -6, m: -3, k: 3, M: 6, G: 9, T: 12, P: 15, E: 18};

# Parses a Kubernetes quantity into {text, nano, negative}. nano is absent if the quantity is invalid or too large.
def size:
    . as $given | (if type == "number" then tostring elif type == "string" then . else "" end) as $text
    | {text: ($given | if type == "string" then . else tojson end)}
    + ([$text | sub("\\A[ \\t\\r\\n]+"; "") | sub("[ \\t\\r\\n]+\\z"; "")
        | capture("\\A(?<sign>[-+]?)(?<whole>[0-9]*)([.](?<part>[0-9]*))?(?<suffix>[KMGTPE]i|[numkMGTPE]|[eE][-+]?[0-9]{1,9})?\\z")]
        | if length == 0 or $text == "" then {}
          else .[0] | (.part // "") as $part | (.suffix // "") as $suffix
          | (if $suffix | test("\\A[eE][-+]?[0-9]") then $suffix[1:] | ltrimstr("+") | tonumber else decimal[$suffix] // 0 end) as $ten
          | (.whole + $part | strip | if . == "" then "0" else . end) as $number
          | (9 + $ten - ($part | length)) as $by
          | (if binary[$suffix]
             then $number | limbs | reduce range(binary[$suffix]) as $i (.; times(1024; 0)) | digits | shift($by)
                 | if less("9223372036854775807000000000"; .) then "9223372036854775807000000000" else . end
             elif $number != "0" and ($number | length) + $by > 39 then "too large"
             else $number | shift($by)
             end) as $nano
          | if $nano == "too large" or less("340282366920938463463374607431768211455"; $nano) then {}
            else {nano: $nano, negative: (.sign == "-" and $nano != "0")} end
          end);
# The API server spells 1.1Gi as 1181116006400m. Restores each such size in a message.
def restore_units:
    gsub("(?<![-.\\w])(?<milli>[0-9]{7,})m(?![-\\w])"; .milli as $milli
        | [("Ti", "Gi", "Mi") as $unit | ($milli | tonumber) / pow(1024; binary[$unit]) | select(. == floor) | "\(. / 1000)\($unit)"]
        | .[0] // "\($milli)m");
# A size's bytes, rounded up, plus one: the smallest possible expansion.
def one_more: .nano | shift(-9) | limbs | times(1; 1) | digits;

# --- templates ----------------------------------------------------------------------------------------------------

def request: .spec.resources.requests.storage;
def is_empty: . == null or . == {} or . == [];
def without_empty:
    if type == "object" then with_entries(.value |= without_empty) | with_entries(select(.value | is_empty | not))
    elif type == "array" then map(without_empty) else . end;
def sizes_by_value: if type == "object" then map_values(size | if .nano then {nano, negative} else .text end) else . end;

# The fields of a template that must not change, with the API server's defaults and without the fields that it sets.
def comparable:
    {labels: .metadata.labels, annotations: .metadata.annotations,
     spec: (.spec // {} | del(.resources.requests.storage)
            | .volumeMode = (.volumeMode // "Filesystem")
            | if .volumeName == "" then del(.volumeName) else . end
            | if .selector == {} then .selector = "every volume" else . end
            | if .resources then .resources |= (if type == "object" then map_values(sizes_by_value) else . end) else . end)}
    | without_empty;
def differing(a; b):
    a as $a | b as $b | [(["labels", "annotations"][] | select($a[.] != $b[.]) | "metadata." + .),
        ((($a.spec // {}) + ($b.spec // {}) | keys[]) | select($a.spec[.] != $b.spec[.]) | "spec." + .)];

def selector: {labels: (.matchLabels // {}), expressions: (.matchExpressions // [] | map(without_empty))};
def listed: if length == 0 then "none" else join(", ") end;

# --- one StatefulSet ------------------------------------------------------------------------------------------------

def refusal(says): {outcome: "refused", says: [says]};
def fault(says): {outcome: "fault", says: [says]};

def bad_size($set):
    [.volumeClaimTemplates[]? | .metadata.name as $name | request as $request | ($request | size) as $size
     | if $request == null then "volumeClaimTemplate \($name) has no spec.resources.requests.storage"
       elif $size.nano == null then "volumeClaimTemplate \($name): \($size.text) is not a valid size, or is too large"
       elif $size.nano == "0" or $size.negative then "volumeClaimTemplate \($name): \($size.text) is not greater than 0"
       else empty end];

def class: .metadata.annotations["volume.beta.kubernetes.io/storage-class"] // .spec.storageClassName // "";

def claims_named($set; $template; $all):
    ($template + "-" + $set + "-") as $prefix
    | [$all[] | select(.metadata.name | startswith($prefix))
       | select(.metadata.name[($prefix | length):] | test("\\A(0|[1-9][0-9]{0,9})\\z") and tonumber <= 2147483647)];

# The Job cannot read pods. But if the StatefulSet has all its pods, each mounts the PVCs of its ordinal.
def is_own($live):
    . as $claim | ($live.spec.selector.matchLabels // {} | to_entries) as $labels | ($live.spec.replicas // 1) as $replicas
    | ((.metadata.name | split("-") | last | tonumber) - ($live.spec.ordinals.start // 0)) as $index
    | ($labels != [] and all($labels[]; $claim.metadata.labels[.key] == .value))
      or ($live.status.replicas == $replicas and $index >= 0 and $index < $replicas);

# Ours go first, because Argo CD may read only the first value of a key.
def with_option($option):
    (. // "") | ($option | sub("=.*"; "=")) as $key
    | if ([split(",")[] | sub("\\A[ \\t\\r\\n]+"; "") | sub("[ \\t\\r\\n]+\\z"; "") | select(startswith($key))][0]) == $option then .
      elif . == "" then $option else $option + "," + . end;

# The patch that adds the annotations of claim_protection.h and of $mark, and the $labels, if the object lacks any.
def protection(more; $mark; $labels):
    .metadata | (.annotations // {}) as $old | (.labels // {}) as $old_labels
    | ($old + $mark | .["argocd.argoproj.io/sync-options"] |= (more | with_option("Prune=false"))
        | .["argocd.argoproj.io/compare-options"] |= with_option("IgnoreExtraneous")
        | with_entries(select(.value != $old[.key]))) as $new
    | ($labels | with_entries(select(.value != $old_labels[.key]))) as $new_labels
    | select($new + $new_labels != {})
    | {metadata: ({uid, resourceVersion} + ({annotations: $new, labels: $new_labels} | with_entries(select(.value != {}))))} | tojson;

# The uid and resourceVersion are preconditions, so a PVC that changed since it was read is not patched.
def patch($wanted):
    {metadata: (.metadata | {uid, resourceVersion}), spec: {resources: {requests: {storage: $wanted}}}} | tojson;

# The PVCs of a template whose request and volume are smaller than its size.
def claims_of($set; $template; $all):
    ($template | request | size) as $to
    | [claims_named($set; $template.metadata.name; $all)[] | select(.metadata.deletionTimestamp == null)
       | (request // "0" | size) as $from | select($from.nano != null and less($from.nano; $to.nano))
       | select(.status.phase != "Bound" or less((.status.capacity.storage // "0" | size).nano // "0"; $to.nano))
       | {name: .metadata.name, from: $from.text, to: $to.text, class: class, phase: .status.phase,
          patches: [($from.text, $to.text, ($from | one_more)) as $wanted | patch($wanted)]}];

def other_immutable($live):
    [(if (.serviceName // "") != ($live.spec.serviceName // "") then "spec.serviceName" else empty end),
     (if (.podManagementPolicy // "OrderedReady") != ($live.spec.podManagementPolicy // "OrderedReady")
      then "spec.podManagementPolicy" else empty end),
     (if (.selector // {} | selector) != ($live.spec.selector // {} | selector) then "spec.selector" else empty end)];

def is_being_expanded: .metadata.deletionTimestamp == null and .status.allocatedResources.storage == request;

def condition($type): .status.conditions[]? | select(.type == $type and .status == "True");

# Before Kubernetes 1.32 a PVC has only conditions, and a failing driver can look like a slow one.
def is_resizing:
    .metadata.deletionTimestamp == null and .status.allocatedResources.storage == null
    and any(condition("Resizing", "ControllerResizeError"); true) and all(condition("FileSystemResizePending"); false)
    and less((.status.capacity.storage // "0" | size).nano // "0"; (request // "0" | size).nano // "0");

# Why the size may yet turn out infeasible, if it may.
def retry_message:
    (select(is_resizing or (is_being_expanded and .status.allocatedResourceStatuses.storage == "ControllerResizeInProgress"))
     | condition("ControllerResizeError") | .message // "none" | gsub("[[:cntrl:]]"; " ")
     | (if contains("code = FailedPrecondition") then "waits for the volume to be detached" else "reported an error and will retry" end) as $state
     | "the storage driver \($state); driver message: \(.[:256])")
    // (select(is_resizing) | "the storage driver has not finished (for errors, see `kubectl describe pvc`)");

# The Job lowers no request: a Job that is retried may be older than the one that made it.
def excess_note($to):
    if less($to.nano; (request // "0" | size).nano // "0") then
        "; it still requests \(request): if that was a mistake, lower it with `neosetctl resize recover`"
    else "" end;

# A size that the storage driver cannot provide must not get into the template.
def is_infeasible:
    is_being_expanded
    and ((.status.allocatedResourceStatuses.storage // "") | test("\\AControllerResize(Infeasible|Failed)\\z"));

# Whether a failed expansion can be recovered: the capacity of every PVC is still below the smaller size.
def way_back($small; $claims; $set):
    [$small[] | .to as $to | claims_named($set; .name; $claims)[] | (.status.capacity.storage // "0" | size) | .nano != null and less(.nano; ($to | size).nano)]
    | length > 0 and all;

def judge_templates($live; $claims):
    . as $declared | (.volumeClaimTemplates // []) as $new | ($live.spec.volumeClaimTemplates // []) as $old
    | if ($new | map(.metadata.name)) != ($old | map(.metadata.name)) then
        refusal("the live volumeClaimTemplates are \($old | map(.metadata.name) | listed), but the manifest has \($new | map(.metadata.name) | listed): none can be added, removed, renamed or moved; restore the old ones")
      else
        [range($new | length) as $i | {name: $new[$i].metadata.name, fields: differing($old[$i] | comparable; $new[$i] | comparable),
            from: ($old[$i] | request // "0" | size), to: ($new[$i] | request | size)}] as $pairs
        | [$pairs[] | select(.fields | length > 0)] as $changed
        | [$pairs[] | select(less(.to.nano; .from.nano // "0")) | {name, from: .from.text, to: .to.text}] as $small
        | [$pairs[] | select(less(.from.nano // "0"; .to.nano)) | {name, from: .from.text, to: .to.text}] as $grown
        | if $changed != [] then
            refusal("a volumeClaimTemplate changed in a way other than a larger storage request: \($changed | map("\(.name): \(.fields | join(", "))") | join("; ")); restore the old values")
          elif $small != [] then
            refusal("a volume cannot shrink: \($small | map("\(.name) \(.from) -> \(.to)") | join(", "))"
                + (if way_back($small; $claims; $declared.name) then "; if an expansion failed, run `neosetctl resize recover`"
                   else "; request at least the old size" end))
          elif $grown == [] then {outcome: "nothing", says: ["its volume sizes already match the manifest"]}
          else {outcome: "grow", grown: $grown, says: []}
          end
      end;

# Refuses if recreating the StatefulSet could do harm. The script does not see the whole manifest that will be applied.
def judge_live($live):
    other_immutable($live) as $fields | (.replicas // 1) as $declared | ($live.spec.replicas // 1) as $replicas
    | if $fields != [] then
        refusal("the StatefulSet changes an immutable field other than its volume sizes: \($fields | join(", ")); restore the old value")
      elif $replicas > $declared then
        refusal("it runs \($replicas) replicas but the manifest has \(.replicas // "no replicas field, which counts as 1"), so recreating it would delete pods; set replicas: \($replicas), or scale it down first")
      elif ($live.spec.updateStrategy.rollingUpdate.partition // 0) > 0
          and $live.status.updateRevision != $live.status.currentRevision then
        refusal("a partitioned rollout (canary) is in progress, and recreating the StatefulSet would lose its current revision: finish the rollout or roll it back first, or use `neosetctl resize converge`")
      else empty end;

def notes($live):
    if $live.spec.template.metadata.annotations["kubectl.kubernetes.io/restartedAt"] then
        ["note: its pods were restarted by `kubectl rollout restart`: unless the manifest has the annotation kubectl.kubernetes.io/restartedAt, the next apply restarts them"]
    else [] end;

def owner_notes($live):
    [$live.metadata.ownerReferences[]? | "note: \(.kind) \(.name) owns it, and may recreate it with the old sizes: set the new size there"];

def judge_claims($live; $claims; $plan):
    . as $declared
    | ([$declared.volumeClaimTemplates[] | select(.metadata.name as $name | $plan.grown | any(.name == $name))
        | claims_of($declared.name; .; $claims)] | add | sort_by(.name)) as $small
    | [$small[] | select(.class == "")] as $classless | [$small[] | select(.phase != "Bound")] as $unbound
    | if $classless != [] then
        refusal("the StorageClass of a PVC does not allow volume expansion: \($classless | map("\(.name) has no StorageClass (\(.from) -> \(.to))") | join(", "))")
      else $plan + {claims: [$small[] | select(.phase == "Bound")],
            unbound: [$unbound[] | "PVC \(.name) is \(.phase // "not bound"), and only a Bound PVC can be expanded: wait until it is Bound; only if no pod uses it, bind it to a volume or delete it"],
            infeasible: [$declared.volumeClaimTemplates[] | claims_named($declared.name; .metadata.name; $claims)[] | select(is_infeasible)
                | "PVC \(.metadata.name): the storage driver cannot provide \(request); its capacity is \(.status.capacity.storage // "unknown")"],
            retrying: [$declared.volumeClaimTemplates[] | (request | size) as $to | claims_named($declared.name; .metadata.name; $claims)[]
                | "PVC \(.metadata.name): \(retry_message)\(excess_note($to))"],
            unprotected: [$claims[] | select(.metadata.deletionTimestamp == null) | [.metadata.name] + (protection(with_option("Delete=false"); {}; {}) | [.])],
            says: (($plan.grown | map("volumes \(.name) \(.from) -> \(.to)")) + notes($live) + owner_notes($live) + ["\($small | length) PVCs to expand"])}
      end;

def judge($live; $all):
    if $live == null then {outcome: "nothing", says: ["not found: the next apply creates it"]}
    else bad_size(.name) as $bad
    | if $bad != [] then fault($bad | join("; "))
      else [claims_named(.name; $live.spec.volumeClaimTemplates[]?.metadata.name; $all)[]] as $named
      | [$named[] | select(is_own($live))] as $claims | judge_templates($live; $claims) as $plan
      | if $plan.outcome != "grow" then $plan
        else first(judge_live($live), judge_claims($live; $claims; $plan)) end
      | .lagging = [select(.outcome == "grow" or .outcome == "nothing") | $live.spec.volumeClaimTemplates[]?
          | select(.metadata.name as $name | $plan.grown // [] | all(.name != $name)) | claims_of($live.metadata.name; .; $claims)[]]
      | .skipped = [$named[] | select(.metadata.deletionTimestamp == null and (is_own($live) | not)) | .metadata.name]
      end
    end;

# account  NAME SENTENCE: the summary of each StatefulSet
# refused, fault, unbound, infeasible, retrying  SENTENCE: what prevents the resize
# claim    NAME FROM TO and three patches: to the current size, to the new size, and to one byte more
# protect  NAME PATCH; orphan NAME PATCH: the same for a pod or ControllerRevision
# set      NAME UID GENERATION; gone NAME UID: the StatefulSet is already terminating
($ENV.RESIZE_DECLARED | fromjson) as $declared
| [range($declared | length) as $i | $declared[$i] | {name, live: $lives[$i]} + judge($lives[$i]; $claims[0].items)]
| (.[] | "StatefulSet \(.name): " as $who | (.says[] | ["account", $who + .]),
    (.lagging[]? | ["account", $who + "PVC \(.name) is smaller than its unchanged template, and is left alone: raise its request from \(.from) to \(.to) with `kubectl edit pvc`"]),
    (.skipped[]? | ["account", $who + "PVC \(.) is skipped: it has no labels from the selector, and no pod of this StatefulSet is known to mount it"]),
    (select(.outcome == "refused" or .outcome == "fault") | [.outcome, $who + .says[]]),
    (.unbound[]? | ["unbound", $who + .]), (.infeasible[]? | ["infeasible", $who + .]), (.retrying[]? | ["retrying", $who + .])
    | map(restore_units)),
  (map(select(.outcome == "grow" and .live.metadata.deletionTimestamp == null)) | map(.claims[]) | sort_by(.name)[] | ["claim", .name, (.from, .to | restore_units)] + .patches),
  (.[] | select(.outcome == "grow" and .live.metadata.deletionTimestamp == null) | ["protect"] + .unprotected[]),
  (.[] | select(.outcome == "grow") | .name as $name | .live.metadata.uid as $uid | $dependents[].items[]
    | select(.metadata.deletionTimestamp == null and any(.metadata.ownerReferences[]?; .uid == $uid))
    | (if .kind == "Pod" then {"apps.neo.io/orphaned-for-resize": $name} else {} end) as $mark
    | (if .kind == "Pod" then {"apps.neo.io/orphaned-for": "resize"} else {} end) as $labels
    | ["orphan", .metadata.name] + (protection(.; $mark; $labels) | [.])),
  (.[] | select(.outcome == "grow") | .name as $name | .live
    | if .metadata.deletionTimestamp then ["gone", $name, .metadata.uid]
      else ["set", $name, .metadata.uid, (.metadata.generation // 0 | tostring)] end)
| join("\t")
