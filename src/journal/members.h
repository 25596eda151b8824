/* SPDX-License-Identifier: Apache-2.0
 *
 * Names in the notes that say what a workload and its members were. A member is an ordinal of a workload,
 * with its pod and PVCs. The names are stored, so they never change. False, 0 and empty lists are left out,
 * except for replicas and exit codes. See schema/README.md. */
#pragma once

#include "journal/history.h"

/* Actions. Each note has HISTORY_OWNER, and belongs to no operation. */
#define MEMBER_NOTE "member"
#define MEMBER_NOTE_WORKLOAD "workload"
#define MEMBER_NOTE_WARNINGS "warnings"

/* Before a change is noted, the notes of that workload that are older than this are repeated. */
enum { MEMBER_REPEAT_DAYS = 7 };
/* A fold delays a note by at most this. */
enum { MEMBER_FOLD_S = 900 };
/* A shorter state of a member that is down is left out, if the notes around it have all its facts. */
enum { MEMBER_BRIEF_S = 2 };

/* About a `member` or `workload` note. All other names are part of the state. */
#define MEMBER_SINCE_US "since_us"
#define MEMBER_FOUND "found" /* by a list, so since_us is an estimate and earlier states may be missing */
#define MEMBER_REPEATED "repeated" /* it was noted before, possibly by another leader */
#define MEMBER_FOLDING "folding"   /* later changes of readiness may be held back, for up to MEMBER_FOLD_S */
#define MEMBER_FOLDED "folded"     /* {since_us, states, downs, down_us}: what was left out just before it */
#define MEMBER_STATES "states"
#define MEMBER_DOWNS "downs"
#define MEMBER_DOWN_US "down_us" /* how long the pod did not serve; also if 0, but absent in 0.9 */

/* Of a pod, PVC or workload. */
#define MEMBER_UID "uid" /* absent if the pod or workload does not exist */
#define MEMBER_CREATED_US "created_us"
#define MEMBER_DELETED_US "deleted_us" /* when its deletion was requested */

/* Of a member, next to HISTORY_REVISION (a name), HISTORY_NODE and HISTORY_REASON. */
#define MEMBER_READY "ready"
#define MEMBER_READY_US "ready_us" /* the last transition of Ready, in either direction */
#define MEMBER_GATED "gated"       /* our readiness gate was closed when this state began */
#define MEMBER_RELEASED "released" /* another controller has the pod, so its state is unknown */
#define MEMBER_FORCED "forced"     /* deleted with a grace period of 0 before its kubelet had stopped it */
#define MEMBER_ENDED "ended"       /* it was Succeeded or Failed before any deletion */
#define MEMBER_CONTAINERS "containers"
#define MEMBER_VOLUMES "volumes"
#define MEMBER_IP_CHANGES "ip_changes" /* how often this same pod was seen to get another IP */

/* Of a container. */
#define MEMBER_NAME "name" /* of a volume: its claim template */
#define MEMBER_IMAGE "image"
#define MEMBER_INIT "init"
#define MEMBER_RESTART_SIZE "restart_size" /* the resources whose resize restarts it, as one text */
#define MEMBER_RESTARTS "restarts"
#define MEMBER_WAITING "waiting"
#define MEMBER_EXIT "exit" /* the last one: {code, reason, phrase, started_us, finished_us} */
#define MEMBER_CODE "code"
#define MEMBER_MEMORY_LIMIT "memory_limit" /* of an exit with the reason OOMKilled */
#define MEMBER_STARTED_US "started_us"
#define MEMBER_FINISHED_US "finished_us"

/* Of a volume. */
#define MEMBER_VOLUME "volume"
#define MEMBER_CAPACITY "capacity"

/* Of a workload, next to HISTORY_REPLICAS and HISTORY_ORPHANS. */
#define MEMBER_START "start"
#define MEMBER_ON_DELETE "on_delete"         /* the update strategy */
#define MEMBER_CLAIMS "claims"               /* the names of its claim templates */
#define MEMBER_SCALE_DELETES "scale_deletes" /* whenScaled is Delete */

/* In a `warnings` note: an array of {reason, count, first_us, last_us, container, probe, missing, phrase}. */
#define MEMBER_WARNINGS "warnings"
#define MEMBER_COUNT "count"
#define MEMBER_FIRST_US "first_us"
#define MEMBER_LAST_US "last_us"
#define MEMBER_PROBE "probe"     /* "startup", "liveness" or "readiness" */
#define MEMBER_PHRASE "phrase"   /* one of a fixed list that the message had; also of an exit */
#define MEMBER_MISSING "missing" /* Kind/name; also of a waiting container */

/* Of a failed attach or mount: the name of the CSI driver, or of the directory that has its socket. */
#define MEMBER_DRIVER "driver"

/* Of a warning: an array of {phrase, nodes, first_us, last_us}. Of an evicted member: of {phrase}. */
#define MEMBER_CAUSES "causes"
#define MEMBER_NODES "nodes" /* how many the scheduler ruled out for this cause */

/* In a `warnings` note: Normal Events, in the form of the warnings. */
#define MEMBER_NORMAL "normal"
#define MEMBER_BY "by" /* the component that evicts or preempts the pod */

/* The action of a note about a StatefulSet's pod that has gone, with MEMBER_UID and MEMBER_DELETED_US.
 * MEMBER_BY is there only if a SuccessfulDelete Event proves it. A reconstruction adds HISTORY_REVISION, and
 * has only the latest time at which the deletion can have been requested. */
#define MEMBER_NOTE_DELETION "deletion"
#define MEMBER_BY_CONTROLLER "StatefulSet controller"
#define MEMBER_SUCCESSOR_US "successor_us" /* of a reconstruction: when the next pod was created */

/* The action of the notes about the time before a journal's first record of StatefulSets.
 *
 * Of a pod: a time in which it surely did not serve, with the members of an `up` note, MEMBER_UID and
 * MEMBER_IMAGE. It has no HISTORY_UP_US if a container exited while the pod stayed Ready. */
#define MEMBER_NOTE_PAST "past"
#define MEMBER_TROUBLE_US "trouble_us" /* when its reason first showed, if that is a trouble */
#define MEMBER_RECOVERED "recovered"   /* the pod became Ready at HISTORY_UP_US */
#define MEMBER_REPLACED "replaced"     /* it began with a deletion, and the reason is that of a later pod */
#define MEMBER_UNCOUNTED "uncounted"   /* pods that are no longer desired may have served then */
/* Of a workload: the last write of the oldest Event; 0 if there are none, and absent if the list failed. */
#define MEMBER_EVENTS_US "events_us"

/* The action of a note with the Events that date the births and ends of a member's pods, before a journal's
 * first record. MEMBER_EVENTS is an array. Each item has HISTORY_REASON, MEMBER_COUNT, MEMBER_FIRST_US and
 * MEMBER_LAST_US, and can have MEMBER_UID, HISTORY_NODE, MEMBER_IMAGE and MEMBER_PHRASE. */
#define MEMBER_NOTE_EVENTS "events"
#define MEMBER_EVENTS "events"
#define MEMBER_SCHEDULED "Scheduled"
#define MEMBER_STOPPED "Killing" /* with its pod, and not for a probe or an update */
#define MEMBER_TAINTED "TaintManagerEviction"
#define MEMBER_DELETED "SuccessfulDelete"
#define MEMBER_REFUSED "FailedCreate"
