/* SPDX-License-Identifier: Apache-2.0
 *
 * What incidents_read() has found out about operations and outages, beyond their own entries. The audit keeps
 * it, and corrects whatever it reads afterwards. */
#pragma once

#include "audit/model/model.h"

#include <uthash.h>

struct finding {
    struct model_part key; /* an operation's first part, or an outage's first note */
    struct model_verdict verdict;
    bool is_retry, is_first_half;
    bool is_partial;             /* the rollout can have further outages */
    struct model_outage outage;  /* as corrected; it has no pod for an operation */
    struct finding *next_outage; /* of a rollout: those that it has claimed */
    UT_hash_handle hh;
};

struct finding *findings_need(struct audit *audit, struct model_part key);
/* The outage counts towards its `operation`, although its notes are elsewhere. */
void findings_add_outage(struct audit *audit, const struct model_outage *outage);
void findings_correct_outage(const struct audit *audit, struct model_outage *outage);
/* Sets its verdict, and moves outages to it and from it. */
void findings_correct_operation(const struct audit *audit, struct model_operation *operation);
/* Forgets those of the journals that are being read. */
void findings_forget(struct audit *audit);
