/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/own_journal.h"

#include "base/time_text.h"
#include "ctl/shared/errors.h"

#include <errno.h>
#include <sys/stat.h>

#define POLL_US (50 * US_PER_MS)

int own_journal_make_folders(const char *path, const char *purpose, struct error **err)
{
    CLEANUP_FREE char *folder = xstrdup(path);
    for (char *slash = strchr(folder + 1, '/'); slash; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(folder, 0700) < 0 && errno != EEXIST)
            return error_set_errno(err, errno, "cannot create directory %s for %s", folder, purpose);
        *slash = '/';
    }
    return 0;
}

int own_journal_open(struct env *env, const struct journal_options *options, own_journal_pause *pause,
                     void *context, struct journal **ret, struct error **err)
{
    int64_t until_us = env_boot_us(env) + OWN_JOURNAL_WAIT_S * US_PER_S;
    for (;;) {
        CLEANUP_ERROR struct error *failure = NULL;
        int result = journal_open(env, options, ret, &failure);
        if (result == -ERROR_LOCKED && env_boot_us(env) < until_us && pause(context, POLL_US))
            continue;
        return ctl_pass_error(result, &failure, err);
    }
}
