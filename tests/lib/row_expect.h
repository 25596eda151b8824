/* SPDX-License-Identifier: Apache-2.0
 *
 * Compares a result with what a row of a table expects. A failure names the row. */
#pragma once

#include "row_object.h"

#include <fnmatch.h>

/* pattern: a shell pattern for the whole text, or NULL if there must be no text. */
static inline void row_expect_text(const char *row, const char *found, const char *pattern)
{
    if (found && pattern ? fnmatch(pattern, found, 0) != 0 : found != pattern)
        fail_msg("%s:\n   found: %s\nexpected: %s", row, found ?: "nothing", pattern ?: "nothing");
}

static inline void row_expect_tree(const char *row, const cJSON *found, const cJSON *expected)
{
    CLEANUP_FREE char *found_text = found ? json_print_sorted(found) : xstrdup("nothing");
    CLEANUP_FREE char *expected_text = expected ? json_print_sorted(expected) : xstrdup("nothing");
    if (!str_equal(found_text, expected_text))
        fail_msg("%s:\n   found: %s\nexpected: %s", row, found_text, expected_text);
}

/* yaml is NULL if there must be no tree. */
static inline void row_expect_yaml(const char *row, const cJSON *found, const char *yaml)
{
    CLEANUP_JSON cJSON *expected = yaml ? row_parse(yaml) : NULL;
    row_expect_tree(row, found, expected);
}

static inline void row_expect_bool(const char *row, bool found, bool expected)
{
    if (found != expected)
        fail_msg("%s: expected %s", row, expected ? "true" : "false");
}

#define TABLE(name) static void name([[maybe_unused]] void **state)
