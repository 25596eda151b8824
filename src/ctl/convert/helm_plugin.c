/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/convert/helm_plugin.h"

#include "base/alloc.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

enum { MESSAGES_BYTES_MAX = 16 * 1024 };

static bool keeps_messages; /* stderr is a file in memory */

void helm_plugin_begin(void)
{
    if (!str_equal(getenv("HELM_PLUGIN_NAME"), "neoset"))
        return;
    CLEANUP_CLOSE int terminal = open("/dev/tty", O_WRONLY | O_CLOEXEC);
    if (terminal >= 0) {
        (void)dup2(terminal, STDERR_FILENO);
        return;
    }
    CLEANUP_CLOSE int memory = memfd_create("messages", MFD_CLOEXEC);
    keeps_messages = memory >= 0 && dup2(memory, STDERR_FILENO) >= 0;
}

int helm_plugin_end(int exit_code)
{
    if (!keeps_messages || exit_code == 0)
        return exit_code;
    /* The error comes last, after any warnings. */
    char text[MESSAGES_BYTES_MAX];
    off_t start = MAX(lseek(STDERR_FILENO, 0, SEEK_END) - (off_t)sizeof text, 0);
    ssize_t length = pread(STDERR_FILENO, text, sizeof text, start);
    if (length <= 0)
        return exit_code;
    for (ssize_t i = 0; i < length; i++)
        text[i] = text[i] == '\n' ? ' ' : text[i];
    /* Helm quotes the line of a "---" that has more than a comment after it. The "]" is an error for every
     * YAML parser, so that none can take this output for a chart without objects, and delete them all. */
    bool is_written = printf("]\n--- neoset refused: %.*s\n", (int)length, text) > 0 && fflush(stdout) == 0;
    return is_written ? 0 : exit_code;
}
