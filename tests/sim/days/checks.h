/* SPDX-License-Identifier: Apache-2.0
 *
 * Compares the reports of a day with its truth. README.md lists the checks. */
#pragma once

#include "reports.h"

#include <stdio.h>

/* By this much, each edge of an exact figure may be off. */
#define EDGE_US (2 * US_PER_S)

#define EVIDENCE_HEADING "## The time that nobody recorded"

struct check {
    const struct day *day;
    const struct reports *reports;
    FILE *out;
    int faults;
};

/* Prints each fault unless out is NULL, and returns their number. */
int check_day(const struct day *day, const struct reports *reports, FILE *out);
/* The same for a day that was only reconstructed. */
int check_past(const struct day *day, const struct reports *reports, FILE *out);

void check_fail(struct check *check, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* A recorder led, and no state can have been folded. */
bool check_is_fully_recorded(const struct check *check, struct period period);
bool check_may_be_incident(const struct day *day, const cJSON *row, struct period period);
void check_figures(struct check *check);
void check_agreement(struct check *check);
void check_phases(struct check *check);
void check_page(struct check *check);
void check_claims(struct check *check);
void check_chronology(struct check *check);
void check_evidence(struct check *check);
/* The first duration in the text, and the smallest unit that it has. */
double page_seconds(const char *text, double *ret_unit_s);
/* text begins like "07:38:15". */
int64_t page_clock_us(const struct day *day, const char *text);
