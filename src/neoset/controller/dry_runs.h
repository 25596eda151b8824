/* SPDX-License-Identifier: Apache-2.0
 *
 * The requests for the dry runs that a plan asks for, and what their responses mean. The controller and
 * `neosetctl plan` share both. No I/O. A request borrows its arguments, and `observed` may be NULL. */
#pragma once

#include "control/gateway/unjournaled.h"
#include "neoset/model/observed/observations.h"

struct unjournaled_request dry_run_of_template(const struct cached_set *set, const cJSON *pod,
                                               const char *revision, int64_t timeout_us);
enum dry_run_state dry_run_note_template(struct observations *observed, const char *revision,
                                         const cJSON *pod, const struct kube_answer *response,
                                         int64_t boot_us);

/* The check's next request. `responses` is an array that starts empty. */
struct unjournaled_request dry_run_of_check(const char *namespace, const struct admission_check *check,
                                            const cJSON *responses, int64_t timeout_us);
/* Adds the response to `responses`. Returns ADMISSION_UNCHECKED while the check has further requests. */
enum admission_state dry_run_note_check(struct observations *observed, const struct admission_check *check,
                                        cJSON *responses, const struct kube_answer *response,
                                        int64_t boot_us);
