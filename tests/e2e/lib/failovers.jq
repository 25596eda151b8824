# SPDX-License-Identifier: Apache-2.0
# Pairs the changes of primary in a watch ($events: {at, pod, primary}) with the rows of `export failovers` ($failovers).
def tolerance: 2;
def seconds: (.[0:19] + "Z" | fromdate) + ("0" + .[19:-1] | tonumber);
def near($other): . - $other | fabs <= tolerance;

# The former primary always loses its label first.
def watched:
    reduce .[] as $event ({list: []};
        if $event.pod == .primary and ($event.primary | not) then .from = .primary | .down = $event.at | .primary = null
        elif $event.primary and .primary == null then
            .primary = $event.pod | if .from then .list += [{from, to: $event.pod, down, up: $event.at}] else . end
        else . end)
    | .list;

def agrees($watched):
    .from == $watched.from and .to == $watched.to and
    if .bound == "at_most" then (.down | seconds) <= $watched.down and (.up | seconds) >= $watched.up
    else .bound == "exact" and (.down | seconds | near($watched.down)) and (.up | seconds | near($watched.up)) end;

[($events | watched), $failovers]
| transpose
| map(. as [$watched, $row] | {
    id: $row.id,
    change: ($watched // $row | "\(.from) -> \(.to)"),
    watched: (if $watched then ($watched.up - $watched.down) * 1000 | round / 1000 else null end),
    recorded: $row.duration_s,
    bound: $row.bound,
    agrees: ($watched != null and $row.up != null and ($row | agrees($watched)))})
