/* SPDX-License-Identifier: Apache-2.0
 *
 * Formats neosetctl's tables and reports from views of the objects, and from the controller's journal if one
 * is given. Never contacts the API server. */
#pragma once

#include "audit/audit.h"
#include "ctl/status/full_disk.h"
#include "kube/resource.h"
#include "neoset/client/view.h"

/* Prints the array of NeoSets `objects` in the chosen format. Returns the number of rows. failures
 * is from ctl_read_failures(), and skipped from ctl_read_skipped_sets(); either may be NULL. */
int64_t ctl_report_sets(struct out *out, const struct sheet_look *look, const cJSON *objects,
                        const cJSON *failures, const cJSON *skipped, int64_t now_us, bool has_namespaces);
/* Prints the phase, the pods with partition and currentPartition marked, the pod that is waited for (why,
 * since when and until when), and the next command. journal may be NULL. */
int ctl_report_status(struct out *out, const struct sheet_look *look, const struct set_view *set,
                      const struct pod_views *pods, int64_t now_us, struct audit *journal,
                      struct error **err);
/* The same as one log line: "RollingOut, 1 of 3 updated, 2 ready: waiting for mysql-1 ...". The line changes
 * only when the state does. journals may be NULL. The caller frees the result. */
char *ctl_status_line(const struct set_view *set, const struct pod_views *pods,
                      const struct journals_view *journals);
/* Prints the pod template of the revision with this number. Errors: -ERROR_NOT_FOUND, -ERROR_USAGE. */
int ctl_report_revision(struct out *out, const struct sheet_look *look, const struct set_view *set,
                        const struct revision_views *revisions, const cJSON *objects, int64_t number,
                        struct error **err);
void ctl_report_history(struct out *out, const struct sheet_look *look, const struct set_view *set,
                        const struct revision_views *revisions, const cJSON *objects, int64_t now_us);
/* Prints why the NeoSet is waiting: the cause in one sentence, the findings, and the next command. journal
 * may be NULL. */
int ctl_report_why(struct out *out, const struct sheet_look *look, const struct set_view *set,
                   const struct pod_views *pods, int64_t now_us, struct audit *journal, struct error **err);

/* --- parts --- */

enum sheet_tone ctl_tone_of_phase(const char *phase);
/* Adds a warning if no controller is active, or more than one. Callers put it first. */
void ctl_add_away(struct buf *text, const struct sheet_look *look, const struct set_view *set,
                  const struct journals_view *journals, int64_t now_us);
/* Like ctl_add_field(), but never wraps, so that the command can be pasted. */
void ctl_add_command(struct buf *text, const char *name, const char *command);
/* The phase, counts and message if they describe an earlier generation than the NeoSet's spec. NULL if they
 * are current or absent. The caller frees the result. */
char *ctl_outdated_text(const struct set_view *set);
/* "NeoSet mysql in prod: RollingOut, 1 of 3 updated, 2 ready" */
void ctl_add_head(struct buf *text, const struct sheet_look *look, const struct set_view *set);
/* Adds value, escaped and wrapped to the terminal. Continuation lines are indented. "" is shown as "-". */
void ctl_add_wrapped(struct buf *text, const struct sheet_look *look, size_t indent, const char *value);
/* "  partition  4" */
void ctl_add_field(struct buf *text, const struct sheet_look *look, const char *name, const char *value);
/* Like ctl_add_field(), but adds no flags to a command in the line. */
void ctl_add_log_line(struct buf *text, const struct sheet_look *look, const char *name, const char *line);
void ctl_add_next(struct buf *text, const struct sheet_look *look, const char *next);
/* Adds the NeoSet as a JSON object on one line. */
void ctl_add_set_json(struct buf *text, const struct sheet_look *look, const struct set_view *set);
/* "5m00s so far, times out in 25m00s", or "" if neither is known. The caller frees it. */
char *ctl_times_text(const struct set_view *set, const struct pod_view *pod, int64_t now_us);

/* Findings, most important first, each with its source: "status", "condition", "pod", "journal" and so on. */
enum { FINDINGS_MAX = 200 };
struct findings {
    char *texts[FINDINGS_MAX];
    const char *sources[FINDINGS_MAX];
    size_t count;
    int64_t left_out;
    char *doubt; /* a sentence about a step that is in doubt, or NULL */
    struct journals_view journals;
    bool only_problems; /* omit open operations and waits, which the short status shows already */
};
void findings_add(struct findings *findings, const char *source, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void findings_done(struct findings *findings);
#define CLEANUP_FINDINGS __attribute__((cleanup(findings_done)))
/* Adds a full disk to *cause and the findings, if there is one. Its remedy replaces *next. disk may be NULL.
 */
void ctl_take_full_disk(const struct full_disk *disk, struct findings *findings, char **cause, char **next);
/* Determines from the journals whether a controller is active, and sets findings->journals. Adds a finding
 * where the Lease disagrees. */
int ctl_find_controller(struct audit *audit, const struct set_view *set, struct findings *findings,
                        struct error **err);
/* Adds what the journals record about an object: open operations, waits with their timeouts, steps in doubt
 * and rejected writes. */
int ctl_find_in_journal(struct audit *audit, const struct kube_ref *object, struct findings *findings,
                        struct error **err);
void ctl_add_findings(struct buf *text, const struct sheet_look *look, const struct findings *findings);
/* Prints `why` in a machine-readable format. */
void ctl_add_why_rows(struct out *out, const struct sheet_look *look, const struct findings *findings,
                      const char *cause, const char *next);
