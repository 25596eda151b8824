/* SPDX-License-Identifier: Apache-2.0
 *
 * The progress of a PVC's expansion (README.md, "Expansion states" and Converge 4). After the API server
 * accepts a larger request, the storage controller and then the node must act. No I/O. */
#pragma once

#include "base/time_text.h"
#include "control/step.h"

/* An expansion that the storage controller has not finished after this long counts as stalled. */
#define GROWTH_STALLED_US (120 * US_PER_S)

/* X(name, message, needs a user's action) */
#define GROWTHS(X)                                                                                           \
    X(DONE, "done", false)                                                                                   \
    X(UNANSWERED, "the storage driver has not started the expansion yet", false)                             \
    X(BEHIND_NODE,                                                                                           \
      "the storage driver waits until the node has finished an earlier expansion (a pod must mount the "     \
      "volume; if this lasts more than five minutes, restart that pod)",                                     \
      false)                                                                                                 \
    X(CONTROLLER, "the storage driver is expanding the volume", false)                                       \
    X(RESIZING, "the storage driver has not finished (for errors, see `kubectl describe pvc`)", false)       \
    X(NODE,                                                                                                  \
      "file system resize is pending on the node (a pod must mount the volume; if this lasts more than "     \
      "five minutes, restart that pod)",                                                                     \
      false)                                                                                                 \
    X(STUCK, "the expansion has stalled (see `kubectl describe pvc`)", false)                                \
    X(NOBODY,                                                                                                \
      "the expansion has not started: check that the CSI driver's external-resizer is running (some "        \
      "provisioners, such as local-path, never expand a volume; for a NeoSet, see `neosetctl replace "       \
      "--help`)",                                                                                            \
      false)                                                                                                 \
    X(RETRYING, "the storage driver reported an error and will retry", false)                                \
    X(ATTACHED, "the storage driver waits for the volume to be detached", false)                             \
    X(NODE_FAILED, "file system resize failed on the node", false)                                           \
    X(INFEASIBLE, "the storage driver cannot provide that size", true)

enum growth {
#define X(name, text, is_final) GROWTH_##name,
    GROWTHS(X)
#undef X
};

/* since_us: how long the caller has been waiting for this PVC. */
enum growth growth_of(const cJSON *claim, int64_t since_us);
const char *growth_text(enum growth growth);
/* The state, with the driver's message unless that is NULL or about an earlier request. The caller frees it.
 */
char *growth_describe(enum growth growth, const char *driver_message);
/* The same after GROWTH_STALLED_US. how_to_detach has no final period. */
char *growth_describe_stalled(enum growth growth, const char *driver_message, const char *how_to_detach);
/* The same for a PVC whose size is infeasible. remedy has no final period. */
char *growth_describe_infeasible(const char *namespace, const char *name, const char *request,
                                 const char *driver_message, const char *remedy);
/* "1 of 2 PVCs have the requested size". The caller frees it. */
char *growth_describe_progress(size_t done, size_t count);
/* The volume has the requested size, though its file system may not. */
bool growth_is_provided(enum growth growth);
/* Whether the storage controller has provided the size or found it infeasible. An expansion that it has only
 * begun, or is retrying, does not tell yet whether other PVCs can get that size. */
bool growth_is_answered(enum growth growth);
/* The size may yet turn out infeasible: patch no other PVC, and keep the StatefulSet. */
bool growth_holds_others(enum growth growth);
/* The error that the storage controller or the node reported, cut to one line, or NULL. It comes from the
 * PVC's conditions, else from its newest VolumeResizeFailed Event of the last few minutes. events may be
 * NULL. The caller frees the text. */
char *growth_said(const cJSON *claim, const cJSON *events, int64_t now_us);
/* The Event's message if it is a VolumeResizeFailed of the PVC with this uid, or NULL. Borrowed. */
const char *growth_failure_of(const cJSON *event, const char *uid);
/* The message of the PVC's newest VolumeResizeFailed Event, unless that is older than since_us; or NULL.
 * Borrowed. */
const char *growth_newest_failure(const cJSON *events, const char *uid, int64_t since_us);
/* Whether that message says that the driver expands only a detached volume. Accepts NULL. */
bool growth_needs_detach(const char *message);
/* When an Event last occurred. */
int64_t growth_event_us(const cJSON *event);
/* The PVC's spec.resources.requests.storage, or NULL. */
const char *growth_request(const cJSON *claim);
/* The merge patch that requests size. The caller frees it. */
cJSON *growth_patch(const char *size);
