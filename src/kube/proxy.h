/* SPDX-License-Identifier: Apache-2.0
 *
 * HTTPS_PROXY, HTTP_PROXY and NO_PROXY by Go's rules, which differ from libcurl's: upper case wins, ALL_PROXY
 * is not read, loopback is never proxied, and an exception may name a port. */
#pragma once

#include "env/env.h"

/* The proxy URL for a server, or NULL to connect directly. The caller frees it. */
char *kube_proxy_from_environment(struct env *env, const char *server_url);
