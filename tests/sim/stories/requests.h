/* SPDX-License-Identifier: Apache-2.0
 *
 * Serves a scenario's API requests and jq queries, so that its shell need not start curl and gojq each time
 * it polls. Each request has its own loopback connection, because subshells may send them concurrently.
 *
 * A request is five NUL-terminated fields: method, path, content type, body and jq filter. The last three
 * may be empty. The response is one line with the error (empty on success), then the response body or what
 * `gojq -rc FILTER` prints for it. */
#pragma once

#include "kubesim/http.h"

struct requests;

/* loop, kubesim and front are borrowed. front delivers the watch events that a request causes. */
struct requests *requests_start(uv_loop_t *loop, struct kubesim *kubesim, struct http_front *front);
int requests_port(const struct requests *requests);
/* The memory is freed when the loop runs next. */
void requests_stop(struct requests *requests);
