/* SPDX-License-Identifier: Apache-2.0
 *
 * Checks in every scenario that the commands classify each pod as the controller does. The program is linked
 * with --wrap=neoset_plan, so each reconcile passes through agreement.c. A disagreement ends the program. */
#pragma once

#include "sim_server.h"

/* Starts checking against the objects of this server. */
void agreement_start(struct sim_server *server);
