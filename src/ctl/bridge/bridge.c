/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/bridge/bridge.h"

#include "base/json_make.h"
#include "bridge/server.h"
#include "ctl/bridge/bridge_reports.h"
#include "ctl/shared/write.h"
#include "gitlab/release/names.h"
#include "gitlab/release/view/view.h"
#include "kube/object.h"

struct pending {
    struct bridge_upgrade upgrade;
    bool may_be_sent;
};

static bool is_as_shown(const struct bridge_upgrade *upgrade, const struct release_view *view)
{
    return str_equal(kube_object_uid(view->object), upgrade->uid) &&
           str_equal(view->upgrade_state, upgrade->state);
}

static bool is_requested(void *context, const cJSON *object)
{
    const struct pending *pending = context;
    const struct bridge_upgrade *upgrade = &pending->upgrade;
    if (!str_equal(kube_object_uid(object), upgrade->uid))
        return false;
    if (!upgrade->is_confirmation)
        return str_equal(json_str(object, "spec", "version", "version"), upgrade->version);
    if (!str_equal(kube_object_annotation(object, RELEASE_CONFIRM_ANNOTATION), upgrade->version))
        return false;
    /* The annotation stays after someone else has confirmed, even if the upgrade has since been put on hold.
     */
    CLEANUP_RELEASE_VIEW struct release_view view;
    release_view_make(object, &view);
    return pending->may_be_sent || is_as_shown(upgrade, &view);
}

static int check_upgrade(const struct bridge_upgrade *upgrade, const cJSON *object, struct error **err)
{
    CLEANUP_RELEASE_VIEW struct release_view view;
    release_view_make(object, &view);
    CLEANUP_FREE char *cause = release_view_cause(&view);
    if (!is_as_shown(upgrade, &view))
        return error_set(err, ERROR_CONFLICT,
                         "The version or the upgrade changed after the page showed it, so nothing was "
                         "written. Now %s",
                         cause);
    return upgrade->is_confirmation ? release_view_check_confirmation(&view, upgrade->version, err)
                                    : release_view_check_upgrade(&view, upgrade->version, err);
}

static void fill_confirmation(const struct bridge_upgrade *upgrade, struct step_request *request)
{
    request->body =
        json_make("{metadata: {annotations: {%s: %s}}}", RELEASE_CONFIRM_ANNOTATION, upgrade->version);
    request->fingerprint = xasprintf("confirmed=%s", upgrade->version);
    request->reason =
        xasprintf("%s: batched migrations of chart %s confirmed in Bridge", upgrade->name, upgrade->version);
    request->go_to = xasprintf("batched migrations of %s confirmed", upgrade->version);
}

static int fill_upgrade(void *context, const cJSON *object, struct step_request *request, struct error **err)
{
    struct pending *pending = context;
    const struct bridge_upgrade *upgrade = &pending->upgrade;
    /* If the object already has the request, its state may have changed through our own write,
     * whose response was lost. That must not fail as a conflict. */
    int r = is_requested(context, object) ? 0 : check_upgrade(upgrade, object, err);
    if (r < 0)
        return r;
    pending->may_be_sent = true;
    if (upgrade->is_confirmation) {
        fill_confirmation(upgrade, request);
        return 0;
    }
    request->body = json_make("{spec: {version: {version: %s}}}", upgrade->version);
    request->fingerprint = xasprintf("version=%s", upgrade->version);
    bool is_running = str_equal(json_str(object, "status", "version"), upgrade->version);
    request->reason = xasprintf("%s: %s chart %s requested in Bridge", upgrade->name,
                                is_running ? "the running" : "upgrade to", upgrade->version);
    request->come_from = xstrdup_or_null(json_str(object, "spec", "version", "version"));
    request->go_to = xstrdup(upgrade->version);
    return 0;
}

/* The user may not even have the permission to write, so this is no success. */
static int report_unwritten(const struct bridge_upgrade *upgrade, struct error **err)
{
    if (upgrade->is_confirmation)
        return error_set(err, ERROR_CONFLICT,
                         "The batched migrations of chart %s are already confirmed, so nothing was written.",
                         upgrade->version);
    return error_set(err, ERROR_CONFLICT, "GitLabCore %s in %s already selects %s, so nothing was written.",
                     upgrade->name, upgrade->namespace, upgrade->version);
}

/* The journal is open only during this call. The loop keeps serving the page meanwhile. */
static void write_upgrade(struct ctl_server *server, struct bridge *bridge, struct out *out)
{
    const struct bridge_upgrade upgrade = *bridge_pending_upgrade(bridge);
    struct pending pending = {.upgrade = upgrade};
    struct ctl_change change = {.resource = KUBE_GITLABCORE,
                                .kind = "settings",
                                .is_done = is_requested,
                                .fill = fill_upgrade,
                                .context = &pending};
    CLEANUP_ERROR struct error *err = NULL;
    enum ctl_written written = CTL_ALREADY;
    str_replace(&server->namespace, upgrade.namespace);
    int r = ctl_write(server, upgrade.name, &change, &written, &err);
    if (r == 0 && written == CTL_ALREADY)
        r = report_unwritten(&upgrade, &err);
    out_sayf(out, "gitlabcore/%s in %s: %s %s: %s", upgrade.name, upgrade.namespace,
             upgrade.is_confirmation ? "continue the upgrade after" : "upgrade to", upgrade.version,
             r < 0 ? error_text(err) : "requested");
    bridge_finish_upgrade(bridge, err);
}

struct owner {
    struct env *env;
    const struct options *options;
    const cJSON *cluster; /* see bridge_reports_check() */
};

static void on_upgrade(void *context)
{
    const struct owner *owner = context;
    env_stop(owner->env);
}

static int write_postmortem(void *context, const struct bridge_subject *subject, struct buf *html,
                            struct error **err)
{
    const struct owner *owner = context;
    return bridge_reports_write(owner->options, owner->cluster, env_wall_us(owner->env), subject, html, err);
}

int ctl_bridge(struct ctl_server *server, const struct options *options, struct out *out, struct error **err)
{
    int64_t port = 0;
    CLEANUP_JSON cJSON *cluster = NULL;
    int r = option_number(options, "port", UINT16_MAX, &port, err);
    if (r == 0)
        r = bridge_reports_check(server, options, &cluster, err);
    if (r < 0)
        return r;
    CLEANUP_FREE char *namespace = server->all_namespaces ? NULL : xstrdup(server->namespace);
    struct owner owner = {.env = server->env, .options = options, .cluster = cluster};
    struct bridge_options wanted = {.env = server->env,
                                    .client = server->client,
                                    .namespace = namespace,
                                    .port = (unsigned)port,
                                    .on_upgrade = on_upgrade,
                                    .postmortem =
                                        option_count(options, "journal") > 0 ? write_postmortem : NULL,
                                    .context = &owner};
    struct bridge *bridge = NULL;
    r = bridge_start(&wanted, &bridge, err);
    if (r < 0)
        return error_wrap(err, r, "choose another --port");
    server->how_to_retry = "watch its row in Bridge, or repeat the request";
    ctl_server_catch_signals(server);
    CLEANUP_FREE char *url = bridge_url(bridge);
    buf_addf(&out->text,
             "Bridge is at %s\nKeep this URL private: it acts with your credentials. Press Ctrl-C to stop.\n",
             url);
    r = out_flush(out, err);
    while (r == 0 && !server->is_interrupted) {
        if (bridge_pending_upgrade(bridge))
            write_upgrade(server, bridge, out);
        else
            env_run(server->env);
    }
    bridge_free(bridge);
    return r;
}
