/* SPDX-License-Identifier: Apache-2.0 */
#include "env/scratch.h"

#include "base/alloc.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

static int remove_entry(const char *path, const struct stat *, int, struct FTW *)
{
    (void)remove(path);
    return 0;
}

/* Runs in a child process. It starts a session of its own, so that Ctrl-C or a closed terminal does not kill
 * it before it has removed the folder. */
[[noreturn]] static void remove_when_closed(const char *path, int pipe)
{
    enum { OPEN_FOLDERS_MAX = 4 };
    char byte = 0;
    setsid();
    close(STDOUT_FILENO);
    close(STDERR_FILENO);
    while (read(pipe, &byte, 1) < 0 && errno == EINTR)
        ;
    (void)nftw(path, remove_entry, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS);
    _exit(0);
}

const char *scratch_parent(void)
{
    const char *variable = getenv("TMPDIR");
    return variable && *variable ? variable : "/tmp";
}

int scratch_make(struct scratch *ret, struct error **err)
{
    const char *parent = scratch_parent();
    CLEANUP_FREE char *path = xasprintf("%s/neoset-XXXXXX", parent);
    int ends[2] = {-1, -1};
    pid_t pid = pipe(ends) == 0 && mkdtemp(path) ? fork() : -1;
    int failure = errno;
    if (pid == 0) {
        close(ends[1]);
        remove_when_closed(path, ends[0]);
    }
    close(ends[0]);
    if (pid < 0) {
        close(ends[1]);
        rmdir(path);
        return error_set(err, ERROR_FAILED, "cannot create a folder in %s (%s): set TMPDIR to a writable one",
                         parent, strerror(failure));
    }
    *ret = (struct scratch){STEAL(path), pid, ends[1]};
    return 0;
}

void scratch_done(struct scratch *scratch)
{
    if (!scratch->path)
        return;
    close(scratch->pipe);
    while (waitpid(scratch->pid, NULL, 0) < 0 && errno == EINTR)
        ;
    free(STEAL(scratch->path));
}
