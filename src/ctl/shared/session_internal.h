/* SPDX-License-Identifier: Apache-2.0
 *
 * Shared by session.c and session_journal.c. */
#pragma once

#include "ctl/shared/session.h"

/* Instead of a journal's number. */
enum { CHOOSE_FOR_COMMAND = 0, CHOOSE_FOR_EDIT = -1, CHOOSE_UNLOCKED = -2 };

/* Opens the journal with this number, or the one that it chooses. */
int ctl_session_choose_journal(struct ctl_session *session, int number, struct error **err);
