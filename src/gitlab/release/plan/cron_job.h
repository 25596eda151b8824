/* SPDX-License-Identifier: Apache-2.0
 *
 * How the last run of a CronJob ended, such as the nightly backup. The CronJob's status tells that even after
 * a TTL has removed the Job. Only its Events tell of a run that never began. An entry is an item of
 * status.cronJobs. No I/O. */
#pragma once

#include "base/json.h"

/* The field selector for `events` below. */
#define CRON_JOB_EVENTS "involvedObject.kind=CronJob"

/* entries: those of the previous pass. It and events may be NULL. The caller frees the new entry. */
cJSON *cron_job_entry(const cJSON *live, const cJSON *entries, const cJSON *events);
bool cron_job_has_failed(const cJSON *entry);
/* Sentences about each entry that has failed, or NULL if none has. The caller frees them. */
char *cron_jobs_describe_failures(const cJSON *entries, const char *namespace);
/* A sentence about the last successful run of the backup. The caller frees it. */
char *cron_jobs_describe_backup(const cJSON *entries);
