/* SPDX-License-Identifier: Apache-2.0
 *
 * Another program's text in a message. No I/O.
 *
 * Helm's errors and warnings can quote values, and any value may be a password. A condition may have that
 * text, because its readers see the values anyway. The journal, the log and Events have other readers. */
#pragma once

/* In a message, all that follows this is Helm's text. */
#define CHART_QUOTE " Helm's output: "

/* One line of valid UTF-8, at most 3 KiB, the caller's. A long text loses its middle. head: the beginning,
 * when text is only the end; else NULL. */
char *chart_quote(const char *head, const char *text);
/* The message for the journal, the log or an Event. The caller frees it. */
char *chart_without_quote(const char *message);
