/* SPDX-License-Identifier: Apache-2.0
 *
 * A filter for tests/e2e/oracle. Of the lines "RESOURCE FIELD ..." on stdin, it prints those that name a
 * status field that only a journaled step may write. RESOURCE is a plural, as in an audit log. */
#include "control/status_fields.h"

#include <stdio.h>

int main(void)
{
    CLEANUP_FREE char *line = NULL;
    size_t size = 0;
    while (getline(&line, &size, stdin) > 0) {
        CLEANUP_FREE char *words = xstrdup(line);
        char *rest = words;
        const char *plural = strsep(&rest, " \n"), *field = strsep(&rest, " \n");
        enum kube_resource resource = KUBE_RESOURCE_COUNT;
        if (field && kube_resource_by_name(plural, &resource) == 0 && status_field_decides(resource, field))
            fputs(line, stdout);
    }
    return EXIT_SUCCESS;
}
