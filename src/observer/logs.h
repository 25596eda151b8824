/* SPDX-License-Identifier: Apache-2.0
 *
 * For --keep-logs: decides which containers' logs are saved, and when. */
#pragma once

#include "base/json.h"

struct observer;
struct subject;

/* The manager frees it. Without --keep-logs, it only deletes the logs of earlier runs as they expire. */
struct log_keeper *logs_add(struct observer *observer);
/* Call for each version of a member's pod, with the member's last state. pod is NULL once it has none. */
void logs_follow(struct log_keeper *keeper, const struct subject *member, const cJSON *before,
                 const cJSON *pod);
