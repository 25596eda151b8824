/* SPDX-License-Identifier: Apache-2.0
 *
 * The sections of a postmortem, in order, and its CSV files. None reads a journal. */
#pragma once

#include "audit/postmortem/document.h"
#include "audit/postmortem/phrases.h"

/* The title; who, what, why and how long; and the caveats. */
void postmortem_summary(struct document *document, const struct incident *incident);
/* The summary calls these two. */
void postmortem_downtime(struct document *document, const struct incident *incident);
void postmortem_other_events(struct document *document, const struct incident *incident);
void postmortem_charts(struct document *document, const struct incident *incident);
void postmortem_tables(struct document *document, const struct incident *incident);

int postmortem_csv(const struct incident *incident, const char *directory, struct error **err);
/* To audit->out, with the caveats as remarks. */
void postmortem_print_events(const struct incident *incident);
