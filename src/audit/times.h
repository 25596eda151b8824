/* SPDX-License-Identifier: Apache-2.0
 *
 * The lengths of time that the history's rules depend on, each with its reason. */
#pragma once

#include "base/time_text.h"

#define HOUR_US (3600 * US_PER_S)
#define DAY_US (24 * HOUR_US)

/* Two times for one change differ by less than this. Kubernetes stores whole seconds, and neither two watches
 * nor two controllers are in step. */
#define SLACK_US (2 * US_PER_S)
/* A clock that is this far behind Kubernetes' timestamps is wrong. */
#define WRONG_CLOCK_US (60 * US_PER_S)

/* --- Reading ---------------------------------------------------------------------------------------- */

/* Notes have no index by object, so the search for the other end of an outage or a problem stops here. */
#define NOTE_SEARCH_US (US_PER_S * 3600 * 24 * 7)
/* An incident can reach beyond the range, so more is read: this much at first, and at most 7 days. */
#define READING_MARGIN_US (3600 * US_PER_S)
/* How far a user's clock may be from the API server's, if neosetctl recorded the generation of its edit. */
#define USER_SKEW_US (600 * US_PER_S)
/* Without a generation, only the time matches the two records of an edit. */
#define SKEW_WITHOUT_GENERATION_US US_PER_S

/* --- Joining operations and journals ---------------------------------------------------------------- */

/* A process that has no newer proof of a working watch hangs, or is cut off. */
#define SILENT_US (300 * US_PER_S)
/* The primary's label follows a successful switchover hook within this time. */
#define HOOK_SWITCHOVER_US (60 * US_PER_S)
/* A new leader that records a result sooner than this found the hook ended already. */
#define HOOK_CATCH_UP_US (2 * US_PER_S)
/* An operation that begins this long after an attempt was last seen does not continue it. */
#define HOOK_CONTINUE_US (3600 * US_PER_S)
/* A new leader has reconciled a NeoSet within this time. */
#define FIRST_RECONCILE_US (10 * US_PER_S)
/* A `retry` wait with a longer back-off follows a recreated pod that timed out again. */
#define FIRST_BACKOFF_US (10 * US_PER_S)
/* The API server rounds the time of an edit down to a second, and its clock can differ a little. */
#define LATE_EDIT_US (3 * US_PER_S)
/* A change of leader or a delayed write can put two notes of one outage this far apart. */
#define NEARBY_NOTES_US (600 * US_PER_S)
/* A run that leads for this long has compared the open outages with the pods, and has noted their ends. */
#define OUTAGE_CATCH_UP_US (10 * US_PER_S)
/* An end that a new leader notes this soon may have happened while there was no leader. */
#define PROBLEM_CATCH_UP_US (30 * US_PER_S)
/* The kubelet resets its back-off after a container has run this long. */
#define CRASH_LOOP_RESET_US (600 * US_PER_S)

/* --- Joining the states of members ------------------------------------------------------------------ */

/* A workload that is created again after a longer time has only the name in common with the old one. */
#define MEMBERS_RETURN_US (86400 * US_PER_S)
/* A workload without a serving pod for this long is down, and not just restarting. */
#define MEMBERS_DOWN_US (30 * US_PER_S)
/* A resize restarts a container within this time, or not at all. */
#define RESIZE_RESTART_US (60 * US_PER_S)
/* `neosetctl replace` evicts a pod right after it deletes its PVCs. A later eviction can be any drain. */
#define REPLACE_EVICTION_US (300 * US_PER_S)
/* A process that is killed loses the notes of this time, and a new one has listed the pods within it. */
#define UNCOMMITTED_NOTES_US (10 * US_PER_S)
/* The notes of a large list are written within this time. */
#define LIST_NOTES_US (60 * US_PER_S)
/* After this long at 0 replicas, nobody is repairing the workload. */
#define PARKED_US (3600 * US_PER_S)
/* In a handover, the active pod and its standby are both Ready for less than this. */
#define STANDBY_HANDOVER_US (30 * US_PER_S)
/* A process that starts notes the outages first, and the members within this time. */
#define MEMBERS_FOLLOW_US (10 * US_PER_S)
/* A chart can create a ConfigMap this long after the pod that mounts it. */
#define MISSING_OBJECT_US (20 * US_PER_S)
/* One process dates an outage's note and its member's note within this time. */
#define SAME_CHANGE_US (100 * US_PER_MS)

/* --- Judging ---------------------------------------------------------------------------------------- */

/* An update, a replacement, a deletion or a drain that takes longer is bad. */
#define PLANNED_OUTAGE_MAX_US (300 * US_PER_S)
/* A switchover is shorter, and clients that retry do not notice it. */
#define LONG_FAILOVER_US (5 * US_PER_S)
/* A pod or an afterUpdate hook that had less time when its rollout was replaced may just have been starting.
 */
#define STARTING_US (10 * US_PER_S)
/* Signs less far apart are one incident, unless the user changed the workload between them. */
#define INCIDENTS_APART_US (600 * US_PER_S)
/* A scale to 0 this soon after a crash is its repair, even if the pod was Ready again in between. */
#define REPAIR_AT_ZERO_US (60 * US_PER_S)
/* The deletion of a workload ends its outages, and its pods follow within this time. */
#define PODS_FOLLOW_US (10 * US_PER_S)
/* A failure that begins this soon after a rollout is part of its verdict. */
#define VERDICT_US (3600 * US_PER_S)
/* Without member states: a release that ran this long before its incident had worked. */
#define WORKED_US (600 * US_PER_S)
/* A revision on which one pod served this long has worked. A container without a probe is Ready for a moment
 * before it crashes. */
#define SERVED_US (10 * US_PER_S)
/* A pod that loses Ready for less does not fail its release. A kubelet's restart takes a few seconds. */
#define LOST_READY_US (10 * US_PER_S)
/* A new pod that is replaced sooner can have been starting, as when CI deploys twice in a row. */
#define GIVEN_UP_US (60 * US_PER_S)

/* --- Telling ---------------------------------------------------------------------------------------- */

/* An operation that begins this much later can no longer continue a hook or repeat an edit. */
#define EVENTS_SETTLE_US (60 * US_PER_S)
/* The controller records an edit within this time of neosetctl, by their two clocks. */
#define REPEATED_EDIT_US (5 * US_PER_S)
/* A shorter wait for a role, a hook or a PodDisruptionBudget is a normal part of a rollout. */
#define LONG_WAIT_US (60 * US_PER_S)
/* An Event that is further from a pod's deletion does not say who evicted the pod. */
#define EVICTION_EVENT_US (120 * US_PER_S)
/* A shorter phase is part of every start. */
#define LONG_PHASE_US (10 * US_PER_S)
/* With the default grace period, a container has stopped this long after the kubelet began to kill it. */
#define STOP_US (40 * US_PER_S)
/* A pod that stops sooner gets no event for its end. */
#define LONG_TERMINATION_US (20 * US_PER_S)

/* --- Rendering -------------------------------------------------------------------------------------- */

/* A shorter gap is an ordinary restart, whose changes the pods still show. */
#define BRIEF_GAP_US (15 * US_PER_S)
/* A kept log is read within this time of the change that asked for it. */
#define LOG_READING_US (5 * US_PER_S)
/* A container can exit a little before its pod's status says so. */
#define LOG_MARGIN_US (60 * US_PER_S)
/* The first states of a pod can be too brief for a note. */
#define BRIEF_START_US (10 * US_PER_S)
/* The edit that starts or ends an operation is recorded a moment before or after it. */
#define SAME_RECONCILE_US (50 * US_PER_MS)
/* The picture of a shorter range is readable without close-ups. */
#define CLOSE_UP_RANGE_MIN_US (600 * US_PER_S)
/* A change of leader that took less is a normal handover. */
#define LONG_HANDOVER_US (5 * US_PER_S)
/* A workload that was younger when the record began had no outage before it. */
#define INSTALLATION_US (10 * US_PER_S)
