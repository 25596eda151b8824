/* SPDX-License-Identifier: Apache-2.0 */
#include "control/metrics.h"

void metrics_write(struct buf *text, const char *name, const char *type, const char *help, int64_t value)
{
    buf_addf(text, "# HELP %s %s\n# TYPE %s %s\n%s %lld\n", name, help, name, type, name, (long long)value);
}

void metrics_write_gateway(struct buf *text, const struct gateway *gateway)
{
    struct gateway_metrics metrics;
    gateway_metrics_get(gateway, &metrics);
    metrics_write(text, "neoset_steps_submitted_total", "counter", "Steps whose intent was journaled.",
                  metrics.submitted);
    metrics_write(text, "neoset_steps_sent_total", "counter",
                  "Write requests that may have reached the API server.", metrics.sent);
    metrics_write(text, "neoset_steps_applied_total", "counter", "Steps that were applied.", metrics.applied);
    metrics_write(text, "neoset_steps_rejected_total", "counter", "Steps that the server refused.",
                  metrics.rejected);
    metrics_write(text, "neoset_steps_in_doubt_total", "counter",
                  "Times that the outcome of a step was in doubt.", metrics.in_doubt);
    metrics_write(text, "neoset_steps_resent_total", "counter", "Attempts after the first.", metrics.resent);
    metrics_write(text, "neoset_steps_not_sent_total", "counter", "Steps that were never sent.",
                  metrics.not_sent);
    metrics_write(text, "neoset_steps_late_total", "counter",
                  "Steps whose write arrived after they were closed.", metrics.late);
    metrics_write(text, "neoset_steps_recovered_total", "counter", "Open steps recovered from earlier runs.",
                  metrics.recovered);
    metrics_write(text, "neoset_steps_open", "gauge", "Steps without an outcome.", metrics.open);
    metrics_write(text, "neoset_steps_parked", "gauge", "Open steps whose outcome cannot be determined yet.",
                  metrics.parked + metrics.unreadable);
}

void metrics_write_journal(struct buf *text, const struct journal *journal)
{
    struct journal_metrics metrics;
    journal_metrics_get(journal, &metrics);
    metrics_write(text, "neoset_journal_entries", "gauge", "Entries in the journal.", metrics.entries);
    metrics_write(text, "neoset_journal_commits_total", "counter", "Commits.", metrics.commits);
    metrics_write(text, "neoset_journal_commit_microseconds_total", "counter", "Time spent in commits.",
                  metrics.commit_us_total);
    metrics_write(text, "neoset_journal_commit_microseconds_max", "gauge", "The slowest commit.",
                  metrics.commit_us_max);
    metrics_write(text, "neoset_journal_wal_bytes", "gauge", "Size of the write-ahead log.",
                  metrics.wal_bytes);
    metrics_write(text, "neoset_journal_file_bytes", "gauge", "Size of the file.", metrics.file_bytes);
    metrics_write(text, "neoset_journal_pruned_seq", "gauge", "Entries up to here were removed by retention.",
                  metrics.pruned_seq);
    metrics_write(text, "neoset_journal_open_operations", "gauge", "Operations without an end.",
                  metrics.open_operations);
    metrics_write(text, "neoset_journal_open_waits", "gauge", "Waits without an end.", metrics.open_waits);
    metrics_write(text, "neoset_journal_well", "gauge", "1 if the journal is writable.",
                  journal_health(journal) == JOURNAL_WELL);
}

void metrics_write_exempt(struct buf *text, const struct exempt *exempt)
{
    buf_addf(text, "# HELP neoset_exempt_writes_total Writes that are not journaled.\n"
                   "# TYPE neoset_exempt_writes_total counter\n");
    for (int kind = 0; kind < EXEMPT_KIND_COUNT; kind++)
        buf_addf(text, "neoset_exempt_writes_total{kind=\"%s\"} %lld\n",
                 exempt_kind_text((enum exempt_kind)kind),
                 (long long)exempt_count(exempt, (enum exempt_kind)kind));
}
