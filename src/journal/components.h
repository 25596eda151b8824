/* SPDX-License-Identifier: Apache-2.0
 *
 * Names in the notes about the components of a GitLabCore: its Deployments, StatefulSets and DaemonSets. They
 * are stored, so they never change. See "Component notes" in schema/README.md. */
#pragma once

#include "journal/history.h"

/* The action of a note without an object, among the first entries of a term: it records components. */
#define COMPONENT_NOTE_RECORDING "recording-components"
/* The action of a note that holds the whole state of one outage, as one look saw it. The entry names the
 * workload, and the namespace of its GitLabCore. It belongs to no operation. It also has HISTORY_OWNER,
 * HISTORY_OWNER_UID, HISTORY_DOWN_US, HISTORY_BOUND, HISTORY_READY and HISTORY_REPLICAS. */
#define COMPONENT_NOTE "component"

/* The reasons of the Events about an incident, which the journal has as notices too. */
#define COMPONENT_NOTICE_DOWN "ComponentDown"
#define COMPONENT_NOTICE_RECOVERED "ComponentRecovered"
/* The reason of the problem that the last run of a CronJob, such as the backup, did not succeed. */
#define COMPONENT_NOTICE_CRONJOB_FAILED "CronJobFailed"

/* An outage that does not change is noted again after this long. */
enum { COMPONENT_REPEAT_S = 300 };
/* The controller looks at least this often: while a component is short, and in a suspension. */
enum { COMPONENT_LOOK_S = 10, COMPONENT_SUSPENDED_LOOK_S = 25 };

/* The look read the workload at some moment between these two. */
#define COMPONENT_ASKED_US "asked_us"
#define COMPONENT_SEEN_US "seen_us"
/* The asked_us of the previous look, which still saw the state of the previous note. */
#define COMPONENT_PREVIOUS_US "previous_us"
#define COMPONENT_NONE_READY_US "none_ready_us" /* every look since then saw no Ready replica */
#define COMPONENT_PROGRESS_US "progress_us"     /* when a replica last became Ready or was updated */

#define COMPONENT_NAMESPACE "namespace" /* of a workload outside its GitLabCore's */
#define COMPONENT_SERVED "served"       /* the most replicas that were Ready together and are still desired */
#define COMPONENT_UPDATED "updated"
#define COMPONENT_GENERATION "generation"         /* of the workload */
#define COMPONENT_UPGRADE "upgrade"               /* {version, stage} of the GitLabCore's status */
#define COMPONENT_AFTER_EVICTION "after_eviction" /* only in the first note: a pod that was just evicted */
/* Each stays true until the outage ends. */
#define COMPONENT_UPDATING "updating"
#define COMPONENT_SUSPENDED "suspended"
#define COMPONENT_INHERITED "inherited" /* the condition Serving of an earlier leader named it already */
#define COMPONENT_INHERITED_US "inherited_us" /* the start that it gave */

/* The rule that made the outage an incident. It stays until the outage ends. */
#define COMPONENT_INCIDENT "incident"
#define COMPONENT_INCIDENT_ERROR "error"
#define COMPONENT_INCIDENT_NONE_READY "none_ready"
#define COMPONENT_INCIDENT_NO_PROGRESS "no_progress"
#define COMPONENT_INCIDENT_INHERITED "inherited"

/* In the last note, with HISTORY_UP_US. */
#define COMPONENT_END "end"
#define COMPONENT_END_RECOVERED "recovered"
#define COMPONENT_END_SCALED_DOWN "scaled_down"
#define COMPONENT_END_REMOVED "removed"

/* What Kubernetes says: HISTORY_REASON, and where they apply the next two, HISTORY_CONTAINER,
 * HISTORY_EXIT_CODE and HISTORY_NODE. */
#define COMPONENT_TROUBLE "trouble"
#define COMPONENT_POD "pod"
#define COMPONENT_IMAGE "image"     /* that cannot be pulled */
#define COMPONENT_EVICTED "evicted" /* a pod that the kubelet evicted, and that has no replacement */
/* Reasons besides the kubelet's, HISTORY_REASON_NODE_LOST, HISTORY_REASON_NOT_READY and
 * HISTORY_REASON_DELETED, which is about the workload. */
#define COMPONENT_REASON_UNSCHEDULABLE "Unschedulable"
#define COMPONENT_REASON_FAILED_CREATE "FailedCreate"
#define COMPONENT_REASON_POD_MISSING "PodMissing"
#define COMPONENT_REASON_TERMINATING "Terminating"
#define COMPONENT_REASON_STARTING "Pending"
