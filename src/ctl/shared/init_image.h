/* SPDX-License-Identifier: Apache-2.0
 *
 * People move to a NeoSet for updates in place. But many charts use the main image in an init container too,
 * and each new tag then recreates the pods. `adopt` and `convert` say so beforehand. No I/O. */
#pragma once

#include "base/json.h"

/* set is a NeoSet, or the StatefulSet that is about to become one. NULL if a new tag keeps the pods, or if
 * the update strategy never does. The caller frees the text. */
char *ctl_init_image_warning(const cJSON *set);
