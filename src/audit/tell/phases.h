/* SPDX-License-Identifier: Apache-2.0
 *
 * The words for a down and its phases. Each is a noted fact. Evidence shares its phase's pod, time and kind.
 */
#pragma once

#include "audit/join/members/phases.h"
#include "audit/judge/incidents.h"

/* "running-not-ready", which never changes; and "running but not Ready". */
const char *phase_name(enum phase_kind kind);
const char *phase_words(enum phase_kind kind);

/* `facts` is an array of texts, which get semicolons between them. The caller frees it. */
char *facts_text(const cJSON *facts);

/* What Kubernetes said in the phase. */
void phase_add_evidence(cJSON *facts, const struct incidents *incidents, const struct workload *workload,
                        const struct phase *phase);

/* Why a pod could not be created, from the phrase that was noted. The caller frees it. */
char *refusal_text(const char *phrase);
/* "container db exited with code 137 (OOMKilled)". The caller frees it. */
char *exit_text(const struct member_container *container);
/* The exits that nobody asked for in these parts, with their counts. */
void down_parts_add_exits(cJSON *facts, const struct down_part *parts, size_t count);

/* "evicted from node-1", and "Ready: a new pod". The caller frees them. */
char *down_part_start_text(const struct members *members, const struct down_part *part);
char *down_part_end_text(const struct down_part *part);
/* A rollout took the pod down. */
bool down_is_update(const struct member_down *down);
