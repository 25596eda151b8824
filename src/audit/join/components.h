/* SPDX-License-Identifier: Apache-2.0
 *
 * Joins the component notes of all journals into whole outages. */
#pragma once

#include "audit/join/members/members.h"
#include "audit/load/notes.h"

/* Makes the outages that overlap the filter's time range, and drops the notices that repeat their notes. */
void components_join(const struct audit *audit, const struct audit_filter *range, struct notes *notes);
/* Gives each outage the last write to its workload, unless one of the members' gaps can hide a later one. */
int components_find_changes(const struct audit *audit, const struct members *members, struct notes *notes,
                            struct error **err);
/* It overlaps the filter's time range, and the filter names no object, its GitLabCore or its workload. */
bool component_down_matches(const struct component_down *down, const struct audit_filter *filter);
/* Negative if the first is worse: an incident, then longer without a Ready replica, then longer. */
int component_downs_compare(const struct component_down *left, const struct component_down *right);
