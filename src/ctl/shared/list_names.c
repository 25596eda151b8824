/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/list_names.h"

#include "base/time_text.h"
#include "kube/list.h"
#include "kube/object.h"

/* Covers the exec plugin, the connection and all pages of all lists. The user's shell is blocked meanwhile.
 */
#define LIMIT_US (2 * US_PER_S)

struct listing {
    struct env *env;
    struct env_timer *timer;
    struct kube_list *list;
    cJSON *names; /* of the resource that is being listed */
};

static void listed(void *context, cJSON *items, const struct kube_answer *)
{
    struct listing *listing = context;
    JSON_EACH (object, items)
        if (kube_object_name(object))
            json_append_str(listing->names, kube_object_name(object));
    json_delete(items);
    listing->list = NULL;
    env_stop(listing->env);
}

static void timed_out(void *context)
{
    struct listing *listing = context;
    listing->timer = NULL;
    env_stop(listing->env);
}

/* The shell passes the words as typed, without expanding them. The caller frees the result. NULL yields
 * NULL. */
static char *expand_home(const char *path)
{
    static const char *const spellings[] = {"~/", "$HOME/", "${HOME}/"};
    const char *home = getenv("HOME");
    for (size_t i = 0; path && home && i < ARRAY_SIZE(spellings); i++)
        if (str_starts_with(path, spellings[i]))
            return xasprintf("%s/%s", home, path + strlen(spellings[i]));
    return xstrdup_or_null(path);
}

/* NULL after any failure. */
static struct kube_client *make_client(struct env *env, const struct ctl_names_query *query)
{
    CLEANUP_FREE char *kubeconfig = expand_home(option_text(query->options, "kubeconfig"));
    struct kube_config_options wanted = {.kubeconfig = kubeconfig,
                                         .context = option_text(query->options, "context"),
                                         .impersonate_user = query->user,
                                         .terminal = CHILD_DETACHED};
    struct kube_config *config = NULL;
    return kube_config_load(env, &wanted, &config, NULL) < 0 ? NULL : kube_client_make(env, config);
}

static void list_each(struct env *env, struct kube_client *client, const struct ctl_names_query *query,
                      cJSON *names_by_kind)
{
    const char *namespace = option_text(query->options, "namespace");
    if (!namespace || !*namespace)
        namespace = query->defaults_to_all ? NULL : kube_client_config(client)->namespace;
    struct listing listing = {.env = env};
    listing.timer = env_timer_start(env, LIMIT_US, timed_out, &listing);
    for (size_t i = 0; i < query->count && listing.timer; i++) {
        listing.names = json_get(names_by_kind, kube_resource_info(query->resources[i])->kind);
        listing.list = kube_list_metadata_start(client, query->resources[i], namespace, NULL, LIMIT_US,
                                                listed, &listing);
        while (listing.list && listing.timer)
            env_run(env);
        kube_list_cancel(&listing.list);
    }
    env_timer_cancel(env, &listing.timer);
}

cJSON *ctl_list_names(const struct ctl_names_query *query)
{
    cJSON *names_by_kind = json_new_object();
    EACH (resource, query->resources, query->count)
        json_set_item(names_by_kind, kube_resource_info(*resource)->kind, json_new_array());
    struct env *env = env_real_make();
    struct kube_client *client = make_client(env, query);
    if (client) {
        list_each(env, client, query, names_by_kind);
        kube_client_free(client);
    }
    env_free(env);
    return names_by_kind;
}
