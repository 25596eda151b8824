# SPDX-License-Identifier: Apache-2.0
# Pairs the outages in a watch ($events: {at, pod, up}) with the rows of `export outages` ($outages).
def tolerance: 2;
def seconds: (.[0:19] + "Z" | fromdate) + ("0" + .[19:-1] | tonumber);
def near($other): . - $other | fabs <= tolerance;

def watched:
    reduce .[] as $event ({list: []};
        if .up and ($event.up | not) then .down = $event.at
        elif .down and $event.up then .list += [{pod: $event.pod, down, up: $event.at}] | .down = null
        else . end
        | .up = $event.up)
    | .list[];

def agrees($watched):
    ($watched.up - $watched.down) as $duration
    | .pod == $watched.pod and (.up | seconds | near($watched.up)) and
      if .bound == "at_least" then .duration_s <= $duration
      else (.down | seconds | near($watched.down)) and (.duration_s | near($duration)) end;

[[$events | group_by(.pod)[] | watched], ($outages | sort_by(.pod, .down))]
| transpose
| map(. as [$watched, $row] | {
    pod: ($watched.pod // $row.pod),
    watched: (if $watched then ($watched.up - $watched.down) * 1000 | round / 1000 else null end),
    recorded: $row.duration_s,
    bound: $row.bound,
    agrees: ($watched != null and $row.up != null and ($row | agrees($watched)))})
