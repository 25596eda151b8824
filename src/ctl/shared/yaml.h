/* SPDX-License-Identifier: Apache-2.0
 *
 * Prints a tree with libyaml so that kubectl reads back the same tree: block style, keys in their order, and
 * quotes around every string that YAML 1.1 could read as another type. */
#pragma once

#include "base/json.h"

/* Appends one document, without a "---" marker. Strings must be valid UTF-8, as those of a parsed tree are,
 * and raw nodes must be numbers. */
void ctl_yaml_print(struct buf *out, const cJSON *tree);
