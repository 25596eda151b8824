/* SPDX-License-Identifier: Apache-2.0
 *
 * Names of the records that an incident review reads: who changed what, why a pod failed, and how long it was
 * down. They are stored, so they never change. All live in `action` and `detail` of format 1 entries. Any
 * member can be absent, which means unknown. Times are microseconds since the epoch. See schema/README.md. */
#pragma once

/* Members of a `begin` entry's detail, next to "from" and "to". neosetctl's intents have an actor too. */
#define HISTORY_ACTOR "actor"           /* field managers joined by ", ", or the user who ran neosetctl */
#define HISTORY_USER "user"             /* the authenticated user of the edit, under --record-users */
#define HISTORY_CHANGED_US "changed_us" /* when the API server stored the change; whole seconds */
#define HISTORY_SEEN_US "seen_us"       /* when a watch delivered it to the controller or a standby */
#define HISTORY_CAUSE "cause"           /* kubernetes.io/change-cause, cut before a possible secret */
#define HISTORY_CHANGES "changes"       /* array of {path, from?, to?}; all three are strings */
#define HISTORY_PATH "path"
#define HISTORY_FROM "from"
#define HISTORY_TO "to"
#define HISTORY_MORE_CHANGES "more_changes"   /* number of changes beyond HISTORY_CHANGES_MAX */
#define HISTORY_HOOKS_ADDED "hooks_added"     /* of a NeoSet's edit: array of the names of new hooks */
#define HISTORY_HOOKS_REMOVED "hooks_removed" /* the same for those that it no longer has */
#define HISTORY_UNDO "undo"                   /* true: a rollout to an earlier revision */
#define HISTORY_REPLICAS "replicas"           /* desired replicas; also in `down` and `up` notes */
/* Equal in every journal that holds a part of the same operation, given equal kind and object. */
#define HISTORY_IDENTITY "identity"
/* Of neosetctl: {namespace, uid} of a Namespace that identifies the cluster, and its URL as "server". */
#define HISTORY_CLUSTER "cluster"
/* In neosetctl's journal: the identity of the generation that its edit creates. */
#define HISTORY_CREATES "creates"
/* Of neosetctl: equal in the operations that one command began together, before its first write. */
#define HISTORY_REQUEST "request"
#define HISTORY_REQUEST_SETS "request_sets" /* in its resizes: array of "namespace/name" of them all */
#define HISTORY_TEMPLATES "templates"       /* of `replace`: each claim template's class and size, by name */
#define HISTORY_COMMAND "command"           /* of neosetctl's `apply`: the command line that finishes it */
/* Of a StatefulSet's resize: its metadata.generation, pod template hash and declared sizes when that was
 * requested. */
#define HISTORY_SET_GENERATION "set_generation"
#define HISTORY_SET_TEMPLATE "set_template"
#define HISTORY_SET_SIZES "set_sizes"
#define HISTORY_CHART "chart" /* the object's label helm.sh/chart after the edit */
/* Of a NeoSet's rollout or undo, and of a container's trouble: {revision, chart?}. The number is that of the
 * time, because a rollback renumbers a revision. */
#define HISTORY_RELEASE "release"
#define HISTORY_REVISION "revision"
#define HISTORY_FROM_RELEASE "from_release" /* the release that it replaces */
#define HISTORY_RESTORES "restores"         /* the number that a reused revision had before */
/* With HISTORY_UNDO: the actor neosetctl was `apply` or `set image`, and not `neosetctl undo`. */
#define HISTORY_APPLIED "applied"
/* Of a rollout or undo: the name of its ControllerRevision. */
#define HISTORY_CONTROLLER_REVISION "controller_revision"
/* In an `edit` of HISTORY_CAUSE_PATH alone: the identity of a recent edit that had no cause. */
#define HISTORY_FOLLOWS "follows"
#define HISTORY_CAUSE_PATH "metadata.annotations[kubernetes.io/change-cause]"

enum { HISTORY_CHANGES_MAX = 32 };

/* Kinds of operation that record a user's edit. They have no steps, and end as `completed` at once. */
#define HISTORY_KIND_PAUSE "pause"
#define HISTORY_KIND_RESUME "resume"
#define HISTORY_KIND_PARTITION "partition"
#define HISTORY_KIND_UNDO "undo"
#define HISTORY_KIND_DELETE "delete"
#define HISTORY_KIND_SETTINGS "edit" /* any other edit that starts no operation of its own */
/* In a `delete`: array of the names of the PVCs that the garbage collector deletes with the NeoSet. */
#define HISTORY_PVCS "pvcs"
#define HISTORY_ORPHANS "orphans" /* in a `delete`. true: its pods were kept, as by `adopt --undo` */
/* In the operations of an adoption, its undo, or a resize: the UID of the set that it deleted, orphaning the
 * pods. That is the identity of the set's `delete`. */
#define HISTORY_REPLACES "replaces"

/* Member of an `end` entry's detail. true: another leader took over, so this entry's outcome and time say
 * nothing about how or when the operation ended. */
#define HISTORY_HANDED_OVER "handed_over"
/* Member of an `epoch` entry's detail: when the previous leader last renewed the Lease, by its clock. */
#define HISTORY_LAST_RENEWAL_US "last_renewal_us"
/* Another: the journal head that was in the Lease, as ID:SEQ:HASH. The previous leader's journal reached at
 * least that entry. If that leader died before its first renewal, the head is of an earlier one. */
#define HISTORY_LAST_HEAD "last_head"
/* Action of a `note`: the Lease named another journal, which has the history until our next `epoch`. */
#define HISTORY_NOTE_STANDBY "standby"
/* Action of a `note`: this run started with another time than the API server's. By that server's clock, each
 * entry of the run was written at HISTORY_STARTED_US plus its mono_us. */
#define HISTORY_NOTE_SERVER_TIME "server-time"
#define HISTORY_STARTED_US "started_us"

/* Of a StatefulSet. In a `begin`, true: the rollout is known only from its ControllerRevision. In an `end`,
 * true: the entry was written later. As an outcome: nobody saw how the operation ended. */
#define HISTORY_FOUND "found"
#define HISTORY_AFTER_US "after_us" /* in a `begin` without changed_us: the change was no earlier */
#define HISTORY_ENDED_US "ended_us" /* in such an `end`: when the operation ended */
/* In an `edit`: the StatefulSet was created again over its pods, with other claim templates or the same. */
#define HISTORY_RECREATION "recreation"
#define HISTORY_RECREATION_RESIZE "resize"
#define HISTORY_RECREATION_ADOPTION "adoption"
#define HISTORY_RECREATION_RETURN "return" /* by `adopt --undo`, over the pods of a NeoSet */
/* Actions of the waits of a StatefulSet's rollout. */
#define HISTORY_WAIT_PARTITION "partition"
#define HISTORY_WAIT_ON_DELETE "on-delete"
/* Action of a `note`: this term records StatefulSets, in one namespace or in all. */
#define HISTORY_NOTE_RECORDING "recording"
#define HISTORY_NAMESPACE "namespace"
#define HISTORY_LEASE "lease"       /* "<namespace>/<name>"; absent without one */
#define HISTORY_ONLY "history_only" /* true: the process reconciles nothing */
/* Action of a `note`: StatefulSets were not watched. It is repeated with until_us when the gap ends. */
#define HISTORY_NOTE_GAP "gap"
#define HISTORY_GAP_KIND "kind" /* "NeoSet": the gap is of those instead, and is noted only at its end */
#define HISTORY_SINCE_US "since_us"
#define HISTORY_UNTIL_US "until_us"
#define HISTORY_REASON_SUSPENDED "Suspended"
#define HISTORY_REASON_DISCONNECTED "Disconnected"
/* Action of a `note`: what the next run compares a StatefulSet with. Reports ignore it. */
#define HISTORY_NOTE_BASELINE "baseline"

/* The reason of an `overtaken` delete that got no response, and whose object was gone afterwards. */
#define HISTORY_GONE_AS_INTENDED "gone as intended, and the delete is not sent again"
#define HISTORY_DELETE_UNCONFIRMED "unconfirmed, but the object is " HISTORY_GONE_AS_INTENDED

/* What an entry's reason says to people, as members of its detail. Reports read these, so that a sentence can
 * be reworded. Versions up to 0.11 wrote only the sentence.
 *
 * In an `intent` or a `wait_begin`: an array with each hook that the entry starts, awaits or ends. An item is
 * {hook, pod?, attempt?, result?}. A failure adds HISTORY_MESSAGE, HISTORY_FAILURE and HISTORY_EXIT_CODE. */
#define HISTORY_HOOKS "hooks"
#define HISTORY_HOOK "hook" /* "afterUpdate"; of a chart, "Job/NAME" */
#define HISTORY_POD "pod"   /* the replica that it runs for */
#define HISTORY_ATTEMPT "attempt"
#define HISTORY_RESULT "result"
#define HISTORY_RESULT_SUCCEEDED "succeeded"
#define HISTORY_RESULT_POSTPONED "postponed"
#define HISTORY_RESULT_FAILED "failed"
/* A hook that runs for an eviction has the cause HISTORY_EVICTION. Its result adds how long that has waited.
 */
#define HISTORY_CAUSE_OF_HOOK "cause"
#define HISTORY_WAITED_US "waited_us"
/* Also in the `intent` that drops such a hook from the status: {pod, result}. */
#define HISTORY_EVICTION "eviction"
#define HISTORY_RESULT_EVICTED "evicted"
#define HISTORY_RESULT_CALLED_OFF "called-off"
#define HISTORY_FAILURE "failure" /* the cause alone, without the hook's name */
/* In the intent that deletes a pod to recreate it: why. A retry adds HISTORY_ATTEMPT and their limit. */
#define HISTORY_RECREATES "recreates"
#define HISTORY_ATTEMPTS_MAX "attempts_max"
#define HISTORY_IMAGE "image" /* in the intent that creates a replica: that of its first container */
/* In an `overtaken` outcome. true: the write may have been applied; the object of a delete is gone. */
#define HISTORY_UNCONFIRMED "unconfirmed"
#define HISTORY_GONE "gone"
#define HISTORY_LAST_HTTP "last_http" /* in an outcome that a get settled: the last response to the write */
/* In the `end` of a resize. true: it cost pods or PVCs. That of `run-hook` has HISTORY_EXIT_CODE. */
#define HISTORY_LOST "lost"

/* Actions of `note` entries about a Pod, Job or PVC. */
#define HISTORY_NOTE_TROUBLE "trouble"
#define HISTORY_NOTE_DOWN "down"
#define HISTORY_NOTE_UP "up"
/* About a NeoSet: its condition Stalled turned True, or got another reason. */
#define HISTORY_NOTE_STALLED "stalled"
/* About a NeoSet: the start and end of a time without a Ready primary. They have the members of `down` and
 * `up`, and name the pods in "from" and "to". */
#define HISTORY_NOTE_PRIMARY_DOWN "primary-down"
#define HISTORY_NOTE_PRIMARY_UP "primary-up"
/* The same for a time with more Ready primaries than expected. "to" lists them. */
#define HISTORY_NOTE_OVERLAP "overlap"
#define HISTORY_NOTE_OVERLAP_END "overlap-end"
/* What an Event or a condition told the user, with an owner, a reason and a message. */
#define HISTORY_NOTE_PROBLEM "problem"
#define HISTORY_NOTE_PROBLEM_END "problem-end" /* also of a stall, with HISTORY_REASON_STALLED */
#define HISTORY_NOTE_MILESTONE "milestone"
#define HISTORY_NOTE_EDIT "edit" /* it has the members of a `begin` entry too */
/* Only in a problem or stall whose end will be noted. true: it holds up work. */
#define HISTORY_BLOCKS "blocks"
#define HISTORY_REASON_STALLED "Stalled"
#define HISTORY_REASON_EXPANDED "Expanded" /* a milestone of a PVC; the message is its capacity */
/* A shorter overlap is no trouble, because labels lag behind a switchover. */
enum { HISTORY_LONG_OVERLAP_S = 5 };

/* Reasons of an outage without trouble. */
#define HISTORY_REASON_UPDATING "Updating"
#define HISTORY_REASON_DELETED "Deleted"
#define HISTORY_REASON_NOT_READY "NotReady"
#define HISTORY_REASON_DEMOTED "Demoted" /* the primary stayed Ready and lost its label */
/* The pod was evicted while its PVCs were terminating, as by `neosetctl replace`. */
#define HISTORY_REASON_REPLACED "Replaced"
#define HISTORY_REASONS_WITHOUT_TROUBLE                                                                      \
    HISTORY_REASON_UPDATING, HISTORY_REASON_DELETED, HISTORY_REASON_NOT_READY, HISTORY_REASON_DEMOTED,       \
        HISTORY_REASON_REPLACED
/* Troubles that the controller names itself. */
#define HISTORY_REASON_HOOK_FAILED "HookFailed"
#define HISTORY_REASON_NO_LEADER                                                                             \
    "NoLeader" /* the pod waited for the controller while no replica was the leader */
#define HISTORY_REASON_RESTARTED                                                                             \
    "Restarted" /* only an Event of a deleted pod shows that, without a cause                                \
                 */
#define HISTORY_REASON_OVERLAP "MultiplePrimaries"
#define HISTORY_REASON_NODE_LOST "NodeLost"

/* Members of these notes' detail. */
#define HISTORY_OWNER "owner" /* Kind/name; also in the `begin` of a resize that a GitLabCore runs */
#define HISTORY_REASON "reason"
#define HISTORY_MESSAGE "message" /* `stalled`: the message of the condition */
#define HISTORY_CONTAINER "container"
#define HISTORY_NODE "node" /* on which the pod went down */
#define HISTORY_EXIT_CODE "exit_code"
#define HISTORY_DOWN_US "down_us"
#define HISTORY_UP_US "up_us"
#define HISTORY_READY "ready" /* the owner's Ready pods after the transition */
#define HISTORY_BOUND "bound" /* absent when both ends of the outage were observed */
#define HISTORY_BOUND_AT_LEAST "at_least"
#define HISTORY_BOUND_AT_MOST "at_most"
#define HISTORY_OWNER_UID "owner_uid"
#define HISTORY_TRACKS_PRIMARY "tracks_primary" /* true: times without a primary are recorded too */
#define HISTORY_FLAPPING "flapping"             /* `down`: later outages are merged into this one */
#define HISTORY_FLAPS "flaps"                   /* `up`: the number of Ready periods that were merged */
#define HISTORY_REMOVED "removed"               /* `up`: the pod is no longer desired */
/* `down`, `trouble`: the id of a rollout. If the note is in that rollout, the pod ran the release before. */
#define HISTORY_PREDATES "predates"
#define HISTORY_SCOPE "scope" /* `trouble`: it is recorded again when this or the uid changes */

/* On a NeoSet: `neosetctl undo` sets it with the template. */
#define HISTORY_UNDO_ANNOTATION "apps.neo.io/undo"
/* On a NeoSet or GitLabCore: an admission policy adds a line "GENERATION USER" for each edit. */
#define HISTORY_USERS_ANNOTATION "apps.neo.io/edited-by"
/* On a ControllerRevision: the actor of the edit that created it, its chart, and the name of the revision
 * that was the newest until then. */
#define HISTORY_ACTOR_ANNOTATION "apps.neo.io/changed-by"
#define HISTORY_CHART_ANNOTATION "apps.neo.io/chart"
#define HISTORY_REPLACES_ANNOTATION "apps.neo.io/replaces"
