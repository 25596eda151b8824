/* SPDX-License-Identifier: Apache-2.0
 *
 * The files of page/, embedded in the program unchanged. A new file there needs a row in files.c. */
#pragma once

struct bridge_file {
    const char *name;
    const char *content_type;
    const unsigned char *text; /* UTF-8, and ends in NUL */
};

/* NULL for an unknown name. */
const struct bridge_file *bridge_file_find(const char *name);
