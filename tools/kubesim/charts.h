/* SPDX-License-Identifier: Apache-2.0
 *
 * What a Helm chart expects of a cluster beyond the model. Off unless kubesim_accept_charts() is called. */
#pragma once

#include "kubesim/model.h"

/* For the built-in kinds that are stored and have no effect. */
extern const struct kind_hooks stored_only_hooks;

/* An object of this kind has changed. */
void charts_note(struct kubesim *sim, const struct kind *kind);
void charts_tick(struct kubesim *sim);
