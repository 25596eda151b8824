/* SPDX-License-Identifier: Apache-2.0
 *
 * The journal finds an open operation by its object's name. That object may have been deleted and recreated
 * while no controller ran. */
#pragma once

#include "journal/journal.h"

/* Whether the operation began for an object with another UID. False for NULL, and if it recorded none. */
bool operation_is_of_predecessor(const struct journal_open_operation *operation, const char *uid);
