/* SPDX-License-Identifier: Apache-2.0
 *
 * The states in which an invariant checker accepts more than usual. The injected bug BUG@EXEMPTION is
 * switched on only in that state, so detecting it shows that the checker is not blind there. */
#pragma once

#include "judge.h"

struct exemption {
    const char *name;
    enum world_kind worlds; /* WORLDS_ALL: those of the bug's invariant */
    /* Whether the world can get into the state. NULL: it has the setting of this name (draw_settings.c). */
    bool (*is_drawn)(const struct draw *draw);
    /* NULL: throughout such a world. */
    bool (*applies)(const struct judge *judge);
};

/* The exemption of BUG@EXEMPTION, which must exist. NULL for a name without one. */
const struct exemption *exemption_of(const char *bug);
/* False if the world never gets into that state, so that a search need not run it. */
bool exemption_is_drawn(const struct exemption *exemption, const struct draw *draw);
/* Switches the chosen bug on or off, as its exemption says. */
void exemption_switch_bug(const struct judge *judge);
