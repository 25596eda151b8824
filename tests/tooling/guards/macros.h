/* SPDX-License-Identifier: Apache-2.0
 *
 * Precedes each file that `make check-guards` compiles. cJSON's loop tests its array for NULL, which is not a
 * condition of that file, so this moves the test out of it. */
#pragma once

#include <cjson/cJSON.h>

static inline cJSON *first_array_element(const cJSON *array)
{
    return array ? array->child : NULL;
}

#undef cJSON_ArrayForEach
#define cJSON_ArrayForEach(element, array)                                                                   \
    for ((element) = first_array_element(array); (element); (element) = (element)->next)
