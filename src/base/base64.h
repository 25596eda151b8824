/* SPDX-License-Identifier: Apache-2.0
 *
 * Standard base64, with padding. */
#pragma once

#include "base/alloc.h"

/* Skips white space. Returns the bytes with a NUL after them, or NULL if the text is not base64. The caller
 * frees them. */
char *base64_decode(const char *text, size_t *ret_length);
