/* SPDX-License-Identifier: Apache-2.0
 *
 * A utlist.h list with a maximum length, oldest item first. */
#pragma once

#include <utlist.h>

/* Calls free_item on each item, and leaves the list empty. */
#define BOUNDED_LIST_FREE(list, free_item)                                                                   \
    while (list) {                                                                                           \
        typeof(list) first_ = (list);                                                                        \
        (list) = first_->next;                                                                               \
        free_item(first_);                                                                                   \
    }

/* Appends item and updates count. If the list has max items, first removes the oldest and calls free_item on
 * it. */
#define BOUNDED_LIST_APPEND(list, count, max, item, free_item)                                               \
    do {                                                                                                     \
        if ((count) == (max)) {                                                                              \
            typeof(item) oldest_ = (list);                                                                   \
            LL_DELETE((list), oldest_);                                                                      \
            free_item(oldest_);                                                                              \
            (count)--;                                                                                       \
        }                                                                                                    \
        LL_APPEND((list), (item));                                                                           \
        (count)++;                                                                                           \
    } while (0)
