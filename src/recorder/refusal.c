/* SPDX-License-Identifier: Apache-2.0
 *
 * Reduces the message of a FailedCreate Event to a known phrase, because the rest of it can quote
 * anything.
 *
 * Example: 'pods "db-2" is forbidden: exceeded quota: compute, ...' becomes "exceeded quota". */
#include "recorder/refusal.h"

#include "base/alloc.h"

#include <string.h>

const char *refusal_known_phrase(const char *message)
{
    static const char *const known[] = {"exceeded quota",       "failed quota",
                                        "violates PodSecurity", "error looking up service account",
                                        "no PriorityClass",     "failed calling webhook",
                                        "admission webhook",    "ValidatingAdmissionPolicy",
                                        "is being deleted",     "is invalid",
                                        "is forbidden"};
    for (size_t i = 0; i < ARRAY_SIZE(known); i++)
        if (strstr(message, known[i]))
            return known[i];
    return NULL;
}
