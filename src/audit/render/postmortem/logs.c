/* SPDX-License-Identifier: Apache-2.0
 *
 * The logs that --keep-logs has saved. They can hold passwords, so a report quotes them only on request.
 *
 * Example: a crash loop of db-1 has left ten logs. With --logs, the report quotes the first and the last,
 * and counts the rest. */
#include "audit/load/objects.h"
#include "audit/render/postmortem/phrases.h"
#include "audit/render/postmortem/sections.h"

enum { LOGS_SHOWN = 8, EXCERPT_LINES = 3 };

struct choice {
    const struct member_log *log;
    size_t rank;    /* of its incident, or the number of incidents */
    bool is_repeat; /* between the first and the last exit, or start, of its container in that incident */
};

static int compare_containers(const struct choice *a, const struct choice *b)
{
    const struct kept_log *left = &a->log->log, *right = &b->log->log;
    int order = COMPARE(a->rank, b->rank) ?: strcmp(left->namespace, right->namespace);
    order = order ?: COMPARE(right->has_exited, left->has_exited);
    return order ?: strcmp(left->pod, right->pod) ?: strcmp(left->container, right->container);
}

static int by_container(const void *a, const void *b)
{
    const struct choice *left = a, *right = b;
    return compare_containers(left, right) ?: COMPARE(left->log->log.at_us, right->log->log.at_us);
}

/* A report has room for a few logs. A crash loop repeats one text, so its first and last logs are enough. The
 * worst incident comes first, and an exit says more than a slow start. */
static int by_importance(const void *a, const void *b)
{
    const struct choice *left = a, *right = b;
    int order = COMPARE(left->is_repeat, right->is_repeat) ?: COMPARE(left->rank, right->rank);
    order = order ?: COMPARE(right->log->log.has_exited, left->log->log.has_exited);
    return order ?: COMPARE(left->log->log.at_us, right->log->log.at_us) ?: by_container(a, b);
}

/* A container can exit before its pod's status says so, and thus just before its incident begins. */
static size_t rank_of(const struct review *review, const struct member_log *log)
{
    const struct workload_time time = {log->log.namespace, log->owner, log->log.at_us - LOG_MARGIN_US,
                                       log->log.at_us + LOG_MARGIN_US};
    const struct workload_time *span = incidents_find(&review->incidents, time);
    size_t rank = span ? 0 : review->incidents.count;
    while (rank < review->incidents.count && workload_time_compare(span, &review->ranked[rank].time) != 0)
        rank++;
    return rank;
}

/* The logs in the scope, the most telling first. */
static struct choice *choose(const struct review *review, size_t *ret_count)
{
    const struct members *members = &review->incidents.members;
    struct choice *all = xcalloc(members->noted.log_count + 1, sizeof *all);
    size_t count = 0;
    EACH (log, members->noted.logs, members->noted.log_count)
        if (filter_covers(&review->scope, log->owner, "Pod", log->log.pod) &&
            review_overlaps(review, log->log.at_us, log->log.at_us + US_PER_S))
            all[count++] = (struct choice){log, rank_of(review, log), false};
    SORT(all, count, by_container);
    for (size_t i = 1; i + 1 < count; i++)
        all[i].is_repeat = compare_containers(&all[i - 1], &all[i + 1]) == 0;
    SORT(all, count, by_importance);
    *ret_count = count;
    return all;
}

/* Without the blank lines at its end. NULL if its file is gone. */
static char *read_log(const struct member_log *kept)
{
    char *text = NULL;
    if (kept_log_read(kept->journal->meta->path, &kept->log, &text, NULL) < 0)
        return NULL;
    for (size_t length = strlen(text); length > 0 && strchr(" \n", text[length - 1]);)
        text[--length] = '\0';
    return text;
}

static char *describe(const struct review *review, const struct kept_log *log)
{
    CLEANUP_FREE char *pod = phrase_object(review, NULL, log->namespace, log->pod);
    return xasprintf("%s, container %s, which %s at %s", pod, log->container,
                     log->has_exited ? "exited" : "was not Ready", phrase_time(review, log->at_us).text);
}

/* Folded in HTML, so that a hundred lines of each log do not push the tables off the screen. */
static void quote(struct document *document, const struct review *review, const struct kept_log *log,
                  const char *text)
{
    CLEANUP_FREE char *title = describe(review, log);
    document_markup(document, "<details><summary>", "\n");
    document_field(document, "log");
    document_text(document, "%s:", title);
    document_markup(document, "</summary>", "\n");
    document_quote(document, text);
    document_markup(document, "</details>\n", "");
}

/* How long the log's pod had been in one of these phases by then, or -1 if it was in none. */
static int64_t explained_us(const struct member_log *kept, const struct phase *phases, size_t count)
{
    const struct kept_log *log = &kept->log;
    EACH (phase, phases, count) {
        if (!str_equal(log->pod, phase->first->pod) || !str_equal(log->namespace, phase->first->namespace))
            continue;
        if (log->at_us >= phase->since_us - LOG_READING_US && log->at_us <= phase->until_us + LOG_READING_US)
            return MAX(log->at_us - phase->since_us, 0);
    }
    return -1;
}

/* Each line is whole: a JSON line often has its error last. */
static char *last_lines(const char *text)
{
    const char *start = text + strlen(text);
    for (int lines = 0; start > text; start--)
        if (start[-1] == '\n' && ++lines == EXCERPT_LINES)
            break;
    return xstrdup(start);
}

/* The log of an exit is best, because it ends with the error. Otherwise it is the one that was read latest in
 * its phase, when the container had had most time to say what it lacks. */
void postmortem_log_excerpt(struct document *document, const struct review *review,
                            const struct phase *phases, size_t count)
{
    const struct member_notes *noted = &review->incidents.members.noted;
    const struct kept_log *best = NULL;
    int64_t best_us = 0;
    CLEANUP_FREE char *excerpt = NULL;
    for (size_t i = 0; review->quotes_logs && i < noted->log_count; i++) {
        const struct member_log *kept = &noted->logs[i];
        int64_t time_us = explained_us(kept, phases, count);
        bool is_better =
            !best || (COMPARE(kept->log.has_exited, best->has_exited) ?: COMPARE(time_us, best_us)) > 0;
        CLEANUP_FREE char *text = time_us >= 0 && is_better ? read_log(kept) : NULL;
        if (!text || !*text)
            continue;
        best = &kept->log;
        best_us = time_us;
        free(excerpt);
        excerpt = last_lines(text);
    }
    if (!best)
        return;
    CLEANUP_FREE char *title = describe(review, best);
    document_note(document, "The end of the log of %s. Check it for passwords before you share this.", title);
    document_quote(document, excerpt);
}

/* Each way in which a log can be absent gets its own sentence. Otherwise a reader would take a missing log
 * for a container that said nothing. */
void postmortem_logs(struct document *document, const struct review *review)
{
    size_t count = 0, shown = 0, missing = 0, empty = 0;
    CLEANUP_FREE struct choice *all = choose(review, &count);
    if (count == 0 && review->quotes_logs)
        document_note(document, "No log of this time was found.%s",
                      review_is_reconstructed(review)
                          ? ""
                          : " --keep-logs saves one only if a container exits unexpectedly, or runs for 30 s "
                            "without being ready.");
    if (count > 0 && !review->quotes_logs)
        document_note(document,
                      "The last lines of %s were kept beside the journal. `neoset-audit postmortem --logs` "
                      "quotes them there.",
                      phrase_count(count, "log").text);
    if (count == 0 || !review->quotes_logs)
        return;
    document_heading(document, "Last log lines");
    document_markup(document, "<aside>", "\n**");
    document_field(document, "note");
    document_text(document,
                  "Logs can contain passwords and personal data. Read them before you share this report.");
    document_markup(document, "</aside>\n", "**\n");
    for (size_t i = 0; i < count && shown < LOGS_SHOWN; i++) {
        if (all[i].is_repeat && shown > 0) /* the repeats come last */
            break;
        CLEANUP_FREE char *text = read_log(all[i].log);
        if (!text) {
            missing++;
        } else if (!*text) {
            empty++;
        } else {
            quote(document, review, &all[i].log->log, text);
            shown++;
        }
    }
    if (empty > 0)
        document_note(document, "%s had no text.", phrase_count(empty, "log").text);
    if (missing > 0)
        document_note(document,
                      "%s could not be read: a log can be deleted, and stays on the machine that kept it.",
                      phrase_count(missing, "log").text);
    size_t left_out = count - shown - missing - empty;
    if (left_out == 0)
        return;
    CLEANUP_FREE char *folder = kept_logs_folder(all[count - 1].log->journal->meta->path);
    document_note(document, "This leaves out %s. See %s.", phrase_count(left_out, "log").text,
                  review_is_reconstructed(review) ? "`kubectl logs --previous`" : folder);
}
