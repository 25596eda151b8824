/* SPDX-License-Identifier: Apache-2.0 */
#include "scrape.h"

int64_t scrape(const struct manager *manager, const char *series)
{
    CLEANUP_BUF struct buf text = BUF_INIT(1 << 20);
    manager_write_metrics(manager, &text);
    CLEANUP_FREE char *start = xasprintf("\n%s ", series);
    const char *line = strstr(buf_text(&text), start);
    return line ? strtoll(line + strlen(start), NULL, 10) : NO_SERIES;
}
