/* SPDX-License-Identifier: Apache-2.0
 *
 * Crash points for the crash matrix. Without -DNEOSET_CRASH_POINTS every macro is empty, so the product has
 * none. In the test build, NEOSET_CRASH=<edge>:<step kind>[:n] kills the process with SIGKILL the n-th time
 * (default 1) that a step of that kind ("*": any) passes that edge. With NEOSET_CRASH_SIGNAL=TERM, the edges
 * `send` and `outcome` raise SIGTERM instead.
 *
 * The edges, in the order in which a step passes them:
 *   intent-commit  the intent is appended; the commit has not begun
 *   send           the intent is durable; the HTTP client does not have the request yet
 *   answer         the request was sent; the response has not been read
 *   outcome        the response was read; the outcome is not appended
 *   done           the outcome is durable
 *   recover        a restart found the step open and has not resolved it */
#pragma once

#ifdef NEOSET_CRASH_POINTS

#include "env/env.h"

#define CRASH_EDGES(X) X("intent-commit") X("send") X("answer") X("outcome") X("done") X("recover")

/* Kills the process if NEOSET_CRASH selects this point. name is the object's. */
void crash_point(struct env *env, const char *edge, const char *step_kind, const char *name);
/* Counts the point as crash_point() does, but only returns whether to crash. */
bool crash_is_due(struct env *env, const char *edge, const char *step_kind, const char *name);
[[noreturn]] void crash_now(void);

/* For simulated processes: calls the hook at each crash point and ignores NEOSET_CRASH. The hook's owner ends
 * the process after the current event. Until then no request is sent and no commit begins. NULL removes the
 * hook. */
typedef void crash_hook(void *context, const char *edge, const char *step_kind, const char *name);
void crash_tell(crash_hook *hook, void *context);

#define CRASH_POINT(env, edge, step_kind, name) crash_point(env, edge, step_kind, name)

#else

#define CRASH_POINT(env, edge, step_kind, name) ((void)0)

#endif
