/* SPDX-License-Identifier: Apache-2.0
 *
 * A state is the JSON object that a note holds about a member or a workload (journal/members.h). This file
 * makes states from API objects, and compares them. A NULL state is an empty one. No I/O. */
#pragma once

#include "base/json.h"
#include "journal/members.h"

/* The caller frees each result. A pod's state lacks the volumes, and a PVC's lacks its name. */
cJSON *state_of_pod(const cJSON *pod, const cJSON *before);
cJSON *state_of_claim(const cJSON *claim);
/* For any kind with a StatefulSet's spec. */
cJSON *state_of_workload(const cJSON *workload, const cJSON *before);
cJSON *state_of_deleted_workload(const cJSON *before);
/* Call once a member's state is otherwise complete. */
void state_add_gate(cJSON *state, const cJSON *pod, const cJSON *before);
/* An RFC 3339 time in an API object, or 0. */
int64_t state_read_time(const cJSON *object, const char *key);
/* When the newest running container of this Pod object started, or 0. Its state is no older. */
int64_t state_last_start_us(const cJSON *pod);
/* This Pod object proves MEMBER_FORCED. */
bool state_pod_is_forced(const cJSON *pod);

/* The pod is Ready and not terminating. */
bool state_serves(const cJSON *state);
/* The kubelet is still preparing the pod, for example its volumes. */
bool state_is_creating(const cJSON *state);
int64_t state_restarts(const cJSON *state);
/* The newest of Kubernetes' timestamps in it, or 0. */
int64_t state_newest_us(const cJSON *state);
bool state_images_differ(const cJSON *before, const cJSON *after);
/* The two differ only in what a crash loop or a flapping probe changes. */
bool state_may_fold(const cJSON *before, const cJSON *after);
/* It has no fact that both of its neighbours lack. */
bool state_adds_nothing(const cJSON *state, const cJSON *before, const cJSON *after);
