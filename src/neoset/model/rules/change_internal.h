/* SPDX-License-Identifier: Apache-2.0
 *
 * What the files behind change.h share. */
#pragma once

#include "neoset/model/rules/change.h"

void change_recreate_because(struct pod_change *change, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* The container restarts for its image, or for a resize that is in change->resizes by now. */
bool change_restarts(const struct pod_change *change, const char *container);
/* change_resize.c: sets change->resizes, or gives a reason to recreate. Call it once the images are known. */
void change_find_resizes(struct pod_change *change, const struct change_input *input);
