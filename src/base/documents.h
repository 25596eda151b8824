/* SPDX-License-Identifier: Apache-2.0
 *
 * The documents of a manifest file, read as kubectl reads them: UTF-8 or UTF-16, holding a stream of JSON
 * objects or YAML. JSON is not read as YAML, which would fold the line separators in its strings. */
#pragma once

#include "base/yaml.h"

/* name is for messages. On failure nothing is returned. */
int documents_parse(const char *bytes, size_t length, const char *name, yaml_warn *warn, void *context,
                    struct yaml_documents *ret, struct error **err);
