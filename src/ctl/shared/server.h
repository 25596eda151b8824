/* SPDX-License-Identifier: Apache-2.0
 *
 * Blocking reads from the API server for a command-line program, one request at a time. Writes go through
 * write.h. Errors name the object and the remedy. */
#pragma once

#include "cli/warnings.h"
#include "ctl/shared/options.h"
#include "kube/client.h"
#include "kube/list.h"

struct ctl_server {
    struct env *env;
    struct kube_client *client;
    struct warnings warnings;
    char *namespace;
    char *pod_namespace; /* what kubectl would take instead (default_namespace.h), or NULL */
    bool all_namespaces;
    char *cluster_flags;      /* " --context NAME" and the like, as given, for the commands that we print */
    const char *rollout_word; /* the command, if `kubectl rollout` has it too; else NULL */
    const char *how_to_retry; /* what errors advise instead of "rerun the command", or NULL */
    int64_t timeout_us;
    bool has_default_timeout;
    int minor; /* see ctl_server_minor() */

    /* Stop signals. They belong to the command, which may have several sessions. */
    bool is_interrupted;   /* no further work starts */
    bool must_exit;        /* a second signal came, or STOP_DELAY_US has passed: reads fail at once */
    bool has_delayed_stop; /* the first signal came while a workload was being recreated */
    int64_t interrupted_us;
    struct env_timer *exit_timer;
    env_callback *on_interrupt; /* at the first signal; may be NULL */
    void *interrupt_context;
};

/* Connects according to --kubeconfig, --context, --as, -n, -A and --request-timeout. Call ctl_server_close()
 * even if this fails. */
int ctl_server_open(const struct options *options, struct ctl_server *ret, struct error **err);
void ctl_server_close(struct ctl_server *server);
/* The command that resumes or cancels the object's request in this cluster. The caller frees it. */
char *ctl_continue_command(const struct ctl_server *server, const char *namespace, const char *name,
                           bool cancels);
/* From now on, SIGTERM, SIGINT and SIGHUP set the flags above instead of ending the process. */
void ctl_server_catch_signals(struct ctl_server *server);
/* Fails after a stop signal. For a command that has done all its work: a signal that comes together with the
 * last response ends no wait. */
int ctl_server_check_interrupt(const struct ctl_server *server, struct error **err);
/* Runs the event loop for that long, or until the command must exit. */
void ctl_server_pause(struct ctl_server *server, int64_t delay_us);
/* Lets an interrupted command clean up. A further signal still sets must_exit. */
void ctl_server_forget_interrupt(struct ctl_server *server);

/* Gets the object at path; the caller frees *ret. `what` names it in messages ("NeoSet mysql in namespace
 * default"). Errors include the API server's message: -ERROR_NOT_FOUND if the object does not exist,
 * -ERROR_UNSUPPORTED if the resource is not served. */
int ctl_get(struct ctl_server *server, const char *path, const char *what, cJSON **ret, struct error **err);
/* The same for an object, which messages call "KIND NAME in namespace NAMESPACE". */
int ctl_get_object(struct ctl_server *server, struct kube_ref ref, cJSON **ret, struct error **err);
/* The object, or NULL if it does not exist or cannot be read. The caller frees it. */
cJSON *ctl_find(struct ctl_server *server, enum kube_resource resource, const char *namespace,
                const char *name);
/* 0 if the object exists, or else the code of ctl_get(). */
int ctl_check_exists(struct ctl_server *server, enum kube_resource resource, const char *namespace,
                     const char *name);
/* 37 for Kubernetes 1.37, or 0 if the version cannot be read. Once it is known, it is not read again. */
int ctl_server_minor(struct ctl_server *server);
/* Gets a Node, which many users may not read. */
int ctl_get_node(struct ctl_server *server, const char *name, cJSON **ret);
/* Lists a collection page by page and returns all items as one array. The caller frees it. */
int ctl_list(struct ctl_server *server, enum kube_resource resource, const char *namespace,
             const char *selector, const char *what, cJSON **ret, struct error **err);
/* Lists the objects of the server's namespace that the filter keeps. */
int ctl_list_filtered(struct ctl_server *server, enum kube_resource resource, struct kube_list_filter filter,
                      const char *what, cJSON **ret, struct error **err);
/* Lists the ControllerRevisions of the server's namespace. */
int ctl_list_revisions(struct ctl_server *server, cJSON **ret, struct error **err);
/* Lists the manifest backups of a namespace, or with NULL of all. */
int ctl_list_backups(struct ctl_server *server, const char *namespace, cJSON **ret, struct error **err);
/* Whether a resize has left a manifest backup of this StatefulSet. False if the list fails. */
bool ctl_has_resize_backup(struct ctl_server *server, const char *namespace, const char *name);
/* Gets a NeoSet. If it does not exist, the error lists the NeoSets that do. */
int ctl_get_set(struct ctl_server *server, const char *name, cJSON **ret, struct error **err);
