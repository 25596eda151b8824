/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads one member of a note's detail without building its tree. Some passes look at every note of a
 * journal, and parsing each would double the time of a report. */
#pragma once

#include <stddef.h>

/* These take a detail as the journal writes it, without spaces between its tokens. It may be NULL. */
bool glance_has(const char *detail, const char *key);
bool glance_is_true(const char *detail, const char *key);
/* The start of the string's text within the detail, with any escapes as they are; NULL if the member is no
 * string. */
const char *glance_string(const char *detail, const char *key, size_t *ret_length);
