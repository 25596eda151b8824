/* SPDX-License-Identifier: Apache-2.0
 *
 * UTF-8, as far as text has to be told from other bytes. Never converts anything. */
#pragma once

#include "base/alloc.h"

/* Length of the valid UTF-8 sequence at text (1-4), or 0. Rejects surrogates and overlong forms. */
size_t utf8_sequence_length(const void *text, size_t available);
/* The same, and its code point. */
size_t utf8_decode(const void *text, size_t available, unsigned *ret_code);
/* Writes a code point that is no surrogate, in at most four bytes, and returns their end. */
char *utf8_put(char *to, unsigned code);
/* At most max bytes of text, never half a character. The caller frees it. */
char *utf8_cut(const char *text, size_t max);
