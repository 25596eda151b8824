/* SPDX-License-Identifier: Apache-2.0
 *
 * Kubernetes quantities ("10Gi", "1e3", "1.5G") as a sign and an exact 128-bit count of nano-units. Grammar,
 * rounding and cap follow apimachinery's resource.Quantity: finer values are rounded away from zero, and a
 * value with a binary suffix is capped at 2^63-1. More than 2^128-1 nano-units is an error. */
#pragma once

#include "base/json.h"

/* The kind of suffix that a quantity was written with. */
enum quantity_format { QUANTITY_DECIMAL, QUANTITY_BINARY, QUANTITY_EXPONENT };

struct quantity {
    unsigned __int128 nano; /* the absolute value, in nano-units (of bytes, for a size) */
    bool negative;          /* never with nano 0 */
    enum quantity_format format;
};

/* Returns -ERROR_INVALID unless the whole text is a quantity, without surrounding spaces, and
 * -ERROR_TOO_LARGE if it does not fit. Text without a digit ("-", "e3", "Ki") is 0, as in the API server. */
int quantity_parse(const char *text, size_t length, struct quantity *ret, struct error **err);
/* Parses a JSON string or number as the API server does, ignoring surrounding spaces. *ret_text is the
 * original spelling, which the caller frees. It is set on failure too, unless the value has another type. */
int quantity_read(const cJSON *node, struct quantity *ret, char **ret_text, struct error **err);
/* The same without the text. False for NULL, or what is no size. */
bool quantity_of(const cJSON *node, struct quantity *ret);

/* Less than 0, 0, or greater than 0. */
int quantity_compare(const struct quantity *a, const struct quantity *b);
/* -1, 0 or 1. */
int quantity_sign(const struct quantity *quantity);
/* The exact value as a plain decimal, such as "-107374182.4". The caller frees it. */
char *quantity_exact_text(const struct quantity *quantity);
/* The spelling that the API server returns for text: "1Gi" for "1024Mi", but "007Gi" for "007Gi". NULL if
 * text is invalid or too large. Ignores surrounding spaces. The caller frees it. */
char *quantity_echo(const char *text);
/* The API server spells 1.1Gi as 1181116006400m. Restores each such size in a message, in place, and returns
 * the message. Accepts NULL. */
char *quantity_restore_units(char *message);
