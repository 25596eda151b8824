/* SPDX-License-Identifier: Apache-2.0 */
#include "env/program.h"

#include "base/alloc.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

char *program_find(const char *name)
{
    CLEANUP_FREE char *own = realpath("/proc/self/exe", NULL);
    const char *slash = own ? strrchr(own, '/') : NULL;
    CLEANUP_FREE char *sibling = slash ? xasprintf("%.*s/%s", (int)(slash - own), own, name) : NULL;
    return sibling && access(sibling, X_OK) == 0 ? STEAL(sibling) : xstrdup(name);
}

int program_exec(const char *const *argv)
{
    execvp(argv[0], (char *const *)argv);
    return errno;
}

void program_follow_parent(void)
{
    if (getenv(PROGRAM_FOLLOW_VARIABLE))
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
}
