/* SPDX-License-Identifier: Apache-2.0 */
#include "control/crash.h"

#ifdef NEOSET_CRASH_POINTS

#include <signal.h>

/* How often the crash point that NEOSET_CRASH names was passed, and the hook of crash_tell(). They are
 * globals because a crash affects the whole process. Only test builds have them. */
static unsigned passages;
static crash_hook *told;
static void *told_context;

void crash_tell(crash_hook *hook, void *context)
{
    told = hook;
    told_context = context;
}

bool crash_is_due(struct env *env, const char *edge, const char *step_kind, const char *name)
{
    if (told) {
        told(told_context, edge, step_kind, name);
        return false;
    }
    const char *wanted = env_variable(env, "NEOSET_CRASH");
    if (!wanted)
        return false;
    CLEANUP_FREE char *copy = xstrdup(wanted);
    char *kind = strchr(copy, ':');
    if (!kind)
        return false;
    *kind++ = '\0';
    char *count = strchr(kind, ':');
    if (count)
        *count++ = '\0';
    if (strcmp(copy, edge) != 0 || (strcmp(kind, "*") != 0 && strcmp(kind, step_kind) != 0))
        return false;
    unsigned long n = count ? strtoul(count, NULL, 10) : 1;
    return ++passages == n;
}

[[noreturn]] void crash_now(void)
{
    for (;;)
        raise(SIGKILL);
}

void crash_point(struct env *env, const char *edge, const char *step_kind, const char *name)
{
    if (!crash_is_due(env, edge, step_kind, name))
        return;
    if (!str_equal(env_variable(env, "NEOSET_CRASH_SIGNAL"), "TERM"))
        crash_now();
    raise(SIGTERM);
}

#endif
