/* SPDX-License-Identifier: Apache-2.0
 *
 * What the commands do alike with an error that they have looked at. */
#pragma once

#include "base/error.h"

/* The API server, RBAC, admission or one of our checks has said no, so another attempt would not help. */
static inline bool ctl_is_refusal(int result)
{
    return result == -ERROR_REFUSED || result == -ERROR_INVALID || result == -ERROR_FORBIDDEN;
}

/* Returns result. If that is a failure and the caller wants its error, *own moves to *err. */
static inline int ctl_pass_error(int result, struct error **own, struct error **err)
{
    if (result < 0 && err)
        *err = STEAL(*own);
    return result;
}
