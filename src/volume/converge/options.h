/* SPDX-License-Identifier: Apache-2.0
 *
 * What a caller asks of a resize (converge.h), and what follows from that for the run. No I/O. */
#pragma once

#include "kube/resource.h"
#include "volume/converge/goal.h"

/* What the caller does with the manifest's changes other than sizes. A pod that is not Ready may need them.
 */
enum converge_other_changes {
    OTHER_CHANGES_LEFT,    /* nothing: the user applies them later */
    OTHER_CHANGES_PENDING, /* it can apply them: see converge_needs_apply() */
    OTHER_CHANGES_APPLIED, /* it has applied them, with the live sizes */
};

enum converge_mode {
    CONVERGE_MODE_RESIZE,  /* to the sizes of the manifest or the goal, after finishing an interrupted resize
                            */
    CONVERGE_MODE_PLAN,    /* the same, but stop after the dry runs and describe the plan */
    CONVERGE_MODE_RESTORE, /* as RESIZE, and the user vouches for an outdated backup (volume/outdated.h) */
    /* The other modes take no manifest, and leave a StatefulSet that another client has recreated alone. */
    CONVERGE_MODE_FINISH, /* finish an interrupted resize */
    CONVERGE_MODE_CANCEL, /* only clean up: neither recreate the StatefulSet nor expand a PVC */
    CONVERGE_MODE_CLAIMS, /* expand the PVCs that are smaller than the live templates */
    /* To the sizes that the StatefulSet declares (declared_sizes.c). The run ends instead of waiting for
     * storage or pods, and with ERROR_CONFLICT if another client's resize is unfinished. */
    CONVERGE_MODE_DECLARED,
    CONVERGE_MODE_DECLARED_CLAIMS, /* the same, but write only PVCs */
    /* Only remove the Namespace from the owners of PVCs. Ends with ERROR_CONFLICT if it remains on one. */
    CONVERGE_MODE_LEFTOVER,
};

enum converge_caller {
    CALLER_USER,       /* messages name commands, and quote no value of the manifest */
    CALLER_TERMINAL,   /* the same, but errors go to a terminal only, so they may quote values */
    CALLER_CONTROLLER, /* it retries by itself, and its recovery skips PVCs that it cannot lower */
};

/* Strings and trees are copied. */
struct converge_options {
    enum converge_mode mode;
    enum converge_caller caller;
    const char *namespace;
    const char *name;
    /* With goal.only_expands, the kind of that object: a StatefulSet, a NeoSet, or a PVC that has neither. */
    enum kube_resource expanded;
    const cJSON *desired; /* the manifest, with namespace; NULL: finish an interrupted resize */
    /* For a goal that is resumed from the journal: its sizes apply only to a StatefulSet whose uid is in this
     * text. Borrowed, not copied. NULL: to any. */
    const char *come_from;
    const cJSON *origin;       /* actor, time and cause for the journal, or NULL; borrowed, not copied */
    struct converge_goal goal; /* its sizes count only without a manifest, and may be NULL */
    const char *field_manager; /* of the user's apply; NULL: the live volumeClaimTemplates' manager */
    bool is_forced;            /* the user's apply forces conflicts */
    enum converge_other_changes other_changes;
    bool plans_only_expansion; /* CONVERGE_MODE_PLAN checks only what would stop the expansion, and so no pod
                                */
    int64_t min_age_us;        /* CONVERGE_MODE_LEFTOVER leaves a younger StatefulSet alone */
    /* For declared sizes. */
    const char *quiet_version; /* the sizes_version() that may be recreated, or NULL; borrowed, not copied */
    const char *open_from;     /* "from" of the open operation, or NULL; borrowed, not copied */
    const char *open_to;       /* its "to", likewise */
    int64_t waited_us;         /* how long the PVCs have lacked the declared sizes */
};
/* The kind of the operation's object. */
enum kube_resource converge_resource(const struct converge_options *options);

/* How a run differs from others. The stages ask these questions, and never compare the mode or the caller. */
struct converge_traits {
    /* From the mode. */
    bool pursues_sizes; /* it must reach the new sizes; otherwise it is enough that the StatefulSet exists */
    bool may_delete;    /* it may come to the StatefulSet's delete, and so reads what that needs */
    bool only_plans;    /* it ends after the dry runs */
    bool plans_pod_check;     /* those include the pods */
    bool trusts_backup;       /* it recreates the StatefulSet even from an outdated backup */
    bool only_cleans_up;      /* it neither recreates the StatefulSet nor expands a PVC */
    bool follows_templates;   /* its sizes are those of the live claim templates */
    bool is_declared;         /* its sizes are those that the StatefulSet declares */
    bool recreates_declared;  /* and it may give them to the claim templates too */
    bool only_ends_retention; /* it only removes the Namespace from the owners of PVCs */
    /* From the caller. */
    bool is_controller;   /* it retries by itself, so its messages name no command */
    bool may_quote;       /* its errors may quote values of the manifest */
    bool lowers_mistyped; /* it lowers an unmet request to the size that it was given */
};
struct converge_traits converge_traits_of(const struct converge_options *options);
