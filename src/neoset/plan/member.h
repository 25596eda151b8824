/* SPDX-License-Identifier: Apache-2.0
 *
 * A member is an ordinal with its data. It outlives its pods, and a new version may upgrade that data for
 * good. So a lost pod must return on neither an older version nor, without beforeUpdate, a newer one.
 *
 *   WAITING <-> PREPARING <-> CLEARED -> STOPPING ---> VERIFYING -> DONE
 *                                |                       ^   |
 *                                +-----> RECREATING -----+ <-+ a retry
 *
 *   State           Stored in                         A lost pod returns on   Uses up the partition
 *   WAITING         no list                           the current revision    no
 *   PREPARING       leftStableOrdinals, ownRevisions  its own revision        until it is called off
 *   from CLEARED    leftStableOrdinals                the update revision     yes
 *   DONE            also doneOrdinals                 the update revision     yes
 *
 * A member with nothing to prepare is cleared at once, and so is a failing one. A further template puts an
 * updated member back to PREPARING. A member that is leaving keeps its state (facts/departures.c).
 * classify/members.c derives the state in each reconcile, so it survives a crash. */
#pragma once

enum member_state {
    MEMBER_IDLE,       /* no live pod, or one that had the update revision without our doing */
    MEMBER_WAITING,    /* it is not its turn, or it is postponed */
    MEMBER_PREPARING,  /* a resize that restarts nothing, the reservation, beforeUpdate, the switchover */
    MEMBER_CLEARED,    /* it may go down; this is stored before the write that stops it */
    MEMBER_STOPPING,   /* the gate is False, or a write that takes the pod down is in flight */
    MEMBER_RECREATING, /* the pod is terminating, has ended or is missing */
    MEMBER_VERIFYING, /* it has the update revision: readiness, afterUpdate, the release of the reservation */
    MEMBER_DONE,      /* it has been available on the update revision */
};

/* A rollout may stop the pod's containers. A write that is in doubt is sent again in a later state. */
static inline bool member_may_go_down(enum member_state state)
{
    return state >= MEMBER_CLEARED && state != MEMBER_DONE;
}
