/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/resize/resize.h"
#include "ctl/resize/commands.h"
#include "ctl/resize/job.h"

static const struct command {
    const char *name;
    bool needs_server;
    int (*run)(const struct ctl_resize *run, struct error **err);
} commands[] = {
    {"resize declared", false, ctl_resize_declared}, {"resize job", false, ctl_resize_job},
    {"resize script", false, ctl_resize_script},     {"resize plan", true, ctl_resize_plan},
    {"resize converge", true, ctl_resize_converge},  {"resize recover", true, ctl_resize_recover},
    {"resize expand", true, ctl_resize_expand},
};

static const struct command *find(const char *name)
{
    return FIND(command, commands, ARRAY_SIZE(commands), str_equal(command->name, name));
}

bool ctl_resize_has(const char *command)
{
    return find(command) != NULL;
}

bool ctl_resize_needs_server(const char *command)
{
    const struct command *found = find(command);
    PRE(found);
    return found->needs_server;
}

int ctl_resize(const struct ctl_resize *run, struct error **err)
{
    const struct command *command = find(option_command_name(run->options));
    PRE(command);
    return command->run(run, err);
}
