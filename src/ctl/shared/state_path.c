/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/state_path.h"

#include "journal/neosetctl_files.h"

const struct option_term state_path_files[] = {
    {"/var/lib/neoset/journal.db", "the controller's journal, in its image or when it runs as root."},
    {"$XDG_STATE_HOME/neoset/journal.db", "the controller's journal when another user runs it."},
    {"$XDG_STATE_HOME/neoset/neosetctl.db",
     "neosetctl's journal. XDG_STATE_HOME defaults to ~/.local/state."},
    {0},
};

static const char *value_of(option_variable *variable, const char *name)
{
    const char *value = variable ? variable(name) : getenv(name);
    return value && *value ? value : NULL;
}

char *state_path_controller(option_variable *variable, bool is_root)
{
    const char *folders = value_of(variable, "STATE_DIRECTORY");
    /* systemd sets a colon-separated list; use the first directory. */
    if (folders)
        return xasprintf("%.*s/journal.db", (int)strcspn(folders, ":"), folders);
    if (is_root)
        return xstrdup("/var/lib/neoset/journal.db");
    return state_path_user(variable, "journal.db");
}

char *state_path_user(option_variable *variable, const char *file)
{
    const char *state = value_of(variable, "XDG_STATE_HOME");
    /* The XDG specification treats a relative path as unset. */
    if (state && state[0] == '/')
        return xasprintf("%s/neoset/%s", state, file);
    const char *home = value_of(variable, "HOME");
    return home ? xasprintf("%s/.local/state/neoset/%s", home, file) : NULL;
}

char *state_path_neosetctl(int number)
{
    CLEANUP_FREE char *file = journal_neosetctl_file(number);
    return state_path_user(NULL, file);
}
