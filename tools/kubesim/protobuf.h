/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the protobuf bodies that Helm and `kubectl create` send. Only their kinds and fields are known.
 * Responses are always JSON, which those clients also accept. */
#pragma once

#include "base/json.h"

/* The object as its JSON would be; the caller's. -ERROR_INVALID: the body is malformed. -ERROR_NOT_FOUND: its
 * prefix or kind is not known, or a field that is not known has a value. */
int protobuf_decode(const char *body, size_t length, cJSON **ret_object, struct error **err);
