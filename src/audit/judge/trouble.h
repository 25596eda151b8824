/* SPDX-License-Identifier: Apache-2.0
 *
 * The faults that make an operation troubled. They need only the few entries of its summary, so that
 * --troubled and stats read no steps. */
#pragma once

#include "audit/join/faults.h"
#include "audit/join/operation.h"

/* Adds the faults that no single entry shows, and sets the operation's reason and is_troubled. */
int trouble_find(const struct audit *audit, struct whole_operation *operation, struct error **err);

/* It had a trouble, a failure or a recreation, whatever its outcome. */
bool operation_is_troubled(const struct whole_operation *operation);
/* The same, except for a request that the API server refused, which changed nothing. */
bool operation_troubled_workload(const struct whole_operation *operation);
/* A scale that adds replicas, and had trouble. */
bool operation_is_failed_scale_up(const struct whole_operation *operation);
/* Its end, or the last time at which it is known to have been under way. */
int64_t operation_known_until_us(const struct audit *audit, const struct whole_operation *operation);
/* A wait for a pod that did not become Ready, and that is longer than a usual start. */
bool wait_never_started(const struct journal_wait_record *wait);

/* Something failed by itself. An eviction or a slow start is only a warning. */
bool fault_is_error(const struct fault *fault);

/* The first error of this kind that is not a stall, or NULL. */
const struct fault *faults_find_error(const struct faults *faults, enum fault_kind kind);
