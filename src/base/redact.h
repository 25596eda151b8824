/* SPDX-License-Identifier: Apache-2.0
 *
 * Replaces the user and password that were typed into an image reference with "[redacted]". No valid
 * reference changes. The result for NULL is NULL; the caller frees the result. */
#pragma once

#include "base/alloc.h"

char *redact_image(const char *image);
