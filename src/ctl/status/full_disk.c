/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/status/full_disk.h"

#include "base/time_text.h"
#include "ctl/shared/pod_log.h"
#include "ctl/status/no_space.h"
#include "kube/container_status.h"
#include "kube/object.h"
#include "kube/spec_lists.h"
#include "kube/status.h"
#include "neoset/model/cache/object.h"
#include "volume/decide/decide.h"
#include "volume/provisioner.h"
#include "volume/survey.h"

#define JUST_STARTED_US (120 * US_PER_S)
/* How long a readiness probe may take to notice a full disk. */
#define PROBES_NOTICE_US (600 * US_PER_S)
/* A database may print a stack trace after the error. Each log can take seconds if its node is down. */
enum { LOG_LINES = 100, LOGS_MAX = 4, CONTAINERS_MAX = 8 };

enum symptom { KEEPS_EXITING, IS_NOT_READY };

struct search {
    struct ctl_server *server;
    const cJSON *set;
    int logs;        /* read so far */
    cJSON *reported; /* "POD/CONTAINER" of each container that was found */
    struct full_disk found;
};

void full_disk_done(struct full_disk *disk)
{
    free(disk->cause);
    free(disk->next);
    json_delete(disk->notes);
}

/* --- which containers --- */

bool full_disk_keeps_exiting(const cJSON *status, int64_t now_us)
{
    /* An init container that has succeeded stays terminated. */
    if (kube_container_terminated(status))
        return kube_container_has_failed(status);
    if (!kube_container_previous_exit(status))
        return false;
    const cJSON *running = kube_container_running(status);
    if (!running)
        return true;
    /* It may be between two crashes. */
    int64_t started_us = 0;
    return kube_read_time(running, "startedAt", &started_us) && now_us - started_us <= JUST_STARTED_US;
}

/* Redis and MySQL keep running on a full disk. They refuse writes, and fail their readiness probes. */
static bool runs_but_is_not_ready(const cJSON *status)
{
    return kube_container_running(status) && !json_bool_or(status, "ready", false);
}

/* --- what they have printed --- */

struct reading {
    const cJSON *pod;
    const char *container;
    cJSON *claims; /* the PVCs that may be full, according to the lines so far */
};

static void read_line(void *context, const char *line)
{
    const struct reading *reading = context;
    no_space_add_claims(reading->pod, reading->container, line, reading->claims);
}

static void read_log(struct search *search, struct reading *reading, struct pod_log_part part)
{
    if (search->logs == LOGS_MAX)
        return;
    search->logs++;
    part.container = reading->container;
    part.lines = LOG_LINES;
    (void)pod_log_tail(search->server, reading->pod, &part, read_line, reading, NULL);
}

/* A container outlives the expansion of its volume, so its log may still end with an error of last week. Only
 * an error from about the time at which the pod stopped being Ready can be the cause of that. */
static void read_running(struct search *search, struct reading *reading)
{
    int64_t not_ready_us = 0;
    (void)kube_read_time(kube_object_condition(reading->pod, "Ready"), "lastTransitionTime", &not_ready_us);
    read_log(search, reading, (struct pod_log_part){.since_us = not_ready_us - PROBES_NOTICE_US});
}

/* Reads the termination message, and if that names no PVC, the log of the run that has ended. */
static void read_last_exit(struct search *search, struct reading *reading, const cJSON *status)
{
    CLEANUP_FREE char *message = xstrdup(json_str(kube_container_latest_exit(status), "message") ?: "");
    for (char *rest = message, *line = NULL; (line = strsep(&rest, "\n")) != NULL;)
        read_line(reading, line);
    if (!reading->claims->child)
        read_log(search, reading, (struct pod_log_part){.is_previous = !kube_container_terminated(status)});
}

/* --- what to say --- */

/* Why the PVC cannot be expanded, or NULL if nothing shows that. */
static char *expansion_obstacle(struct ctl_server *server, const cJSON *claim)
{
    const char *name = kube_object_name(claim), *class_name = volume_class_of(claim);
    if (!class_name || !*class_name)
        return xasprintf("PVC %s has no StorageClass, so it cannot be expanded", name);
    char *warning = provisioner_warning(claim);
    if (warning)
        return warning;
    CLEANUP_JSON cJSON *class = ctl_find(server, KUBE_CLASS, NULL, class_name);
    if (!class || cJSON_IsTrue(json_get(class, "allowVolumeExpansion")))
        return NULL;
    return xasprintf("StorageClass %s cannot expand its PVCs. If its driver supports expansion, set "
                     "allowVolumeExpansion: true on it first",
                     class_name);
}

static void add_note(struct search *search, const char *note)
{
    if (note && !json_has_str(search->found.notes, note))
        json_append_str(search->found.notes, note);
}

/* The pods of a set usually fill their volumes alike, so the command is for all PVCs of the template. */
static char *expand_command(const struct search *search, const cJSON *claim)
{
    const char *namespace = search->server->namespace;
    const cJSON *template = volume_template_of(search->set, claim);
    if (!template)
        return xasprintf("neosetctl resize expand pvc/%s -n %s --size SIZE", kube_object_name(claim),
                         namespace);
    const char *kind = str_equal(json_str(search->set, "kind"), "StatefulSet") ? "sts" : "neo";
    return xasprintf("neosetctl resize expand %s/%s -n %s --size %s=SIZE", kind,
                     kube_object_name(search->set), namespace, kube_object_name(template));
}

/* Adds " data-db-0 (1Gi)" to text. Returns the command that expands that PVC, or NULL if it is expanding. */
static char *describe_claim(struct search *search, const char *name, struct buf *text)
{
    CLEANUP_JSON cJSON *claim = ctl_find(search->server, KUBE_CLAIM, search->server->namespace, name);
    buf_addf(text, " %s", name);
    if (!claim)
        return xasprintf("neosetctl resize expand pvc/%s -n %s --size SIZE", name, search->server->namespace);
    const char *capacity = volume_size_text(volume_capacity(claim));
    CLEANUP_FREE char *obstacle = expansion_obstacle(search->server, claim);
    add_note(search, obstacle);
    if (volume_size_compare(volume_request(claim), volume_capacity(claim)) > 0) {
        buf_addf(text, " (%s, and requests %s)", capacity, volume_size_text(volume_request(claim)));
        return NULL;
    }
    buf_addf(text, " (%s)", capacity);
    return expand_command(search, claim);
}

static void report_container(struct search *search, const struct reading *reading, enum symptom symptom)
{
    const cJSON *claims = reading->claims;
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    buf_addf(&text, "container %s of %s %s \"" NO_SPACE "\", and writes to PVC", reading->container,
             kube_object_name(reading->pod), symptom == KEEPS_EXITING ? "exited with" : "has logged");
    JSON_EACH (name, claims) {
        if (name != claims->child)
            buf_add_text(&text, " and");
        CLEANUP_FREE char *command = describe_claim(search, name->valuestring, &text);
        if (command && !search->found.next)
            search->found.next = xasprintf("%s   (if %s is still full)", command, name->valuestring);
    }
    if (search->found.cause)
        add_note(search, buf_text(&text));
    else
        search->found.cause = quantity_restore_units(xstrdup(buf_text(&text)));
}

static void search_pod(struct search *search, const cJSON *pod, enum symptom symptom)
{
    int64_t now_us = kube_client_server_us(search->server->client);
    EACH_CONTAINER_STATUS (status, pod) {
        const char *container = json_str(status, "name");
        bool has_symptom = symptom == KEEPS_EXITING ? full_disk_keeps_exiting(status, now_us)
                                                    : runs_but_is_not_ready(status);
        if (!container || !has_symptom)
            continue;
        CLEANUP_JSON cJSON *writable = no_space_writable_claims(pod, container), *claims = json_new_array();
        CLEANUP_FREE char *key = xasprintf("%s/%s", kube_object_name(pod), container);
        if (!writable->child || json_has_str(search->reported, key))
            continue;
        struct reading reading = {pod, container, claims};
        if (symptom == KEEPS_EXITING)
            read_last_exit(search, &reading, status);
        else
            read_running(search, &reading);
        if (!claims->child)
            continue;
        report_container(search, &reading, symptom);
        json_append_str(search->reported, key);
    }
}

static void search_pods(struct search *search, const cJSON *pods, enum symptom symptom)
{
    JSON_EACH (pod, pods) {
        bool is_member = kube_object_is_controlled_by(pod, kube_object_uid(search->set)) &&
                         !kube_object_label(pod, NEOSET_HOOK_LABEL);
        if (is_member && cJSON_GetArraySize(search->reported) < CONTAINERS_MAX)
            search_pod(search, pod, symptom);
    }
}

struct full_disk full_disk_find(struct ctl_server *server, const cJSON *set, const cJSON *pods)
{
    CLEANUP_JSON cJSON *reported = json_new_array();
    struct search search = {
        .server = server, .set = set, .reported = reported, .found.notes = json_new_array()};
    /* Few logs are read, and most containers that are not ready are only starting. So those come last. */
    search_pods(&search, pods, KEEPS_EXITING);
    search_pods(&search, pods, IS_NOT_READY);
    return search.found;
}
