/* SPDX-License-Identifier: Apache-2.0 */
#include "volume/job/job.h"
#include "base/json_make.h"
#include "base/sha256.h"
#include "volume/job/declared.h"
#include "volume/job/script.h"

#include <ctype.h>

enum {
    HASH_DIGITS = 10,
    LABEL_MAX = 63,            /* of a label value; the names are used as label values */
    SUBDOMAIN_MAX = 253,       /* of a Secret's name */
    DECLARED_MAX = 120 * 1024, /* bytes; Linux limits an environment variable to 128 KiB */
    USER = 65532,              /* an unprivileged uid */
    TRIES = 6,                 /* the default backoffLimit, made explicit */
};

/* --- names ---------------------------------------------------------------------------------------------- */

/* A DNS label or, with_dots, a subdomain: lowercase letters, digits, and dashes except at either end. */
static bool is_name(const char *text, bool with_dots, size_t max)
{
    size_t length = strlen(text);
    if (length == 0 || length > max)
        return false;
    for (size_t i = 0; i < length; i++) {
        bool is_letter = (text[i] >= 'a' && text[i] <= 'z') || (text[i] >= '0' && text[i] <= '9');
        bool is_inside = i > 0 && i + 1 < length;
        if (!is_letter && !(is_inside && (text[i] == '-' || (with_dots && text[i] == '.'))))
            return false;
    }
    return true;
}

/* A label value, or a label name without its prefix: letters, digits, and -_. except at either end. */
static bool is_label_word(const char *text)
{
    size_t length = strlen(text);
    if (length > LABEL_MAX)
        return false;
    for (size_t i = 0; i < length; i++) {
        bool is_inside = i > 0 && i + 1 < length;
        if (!isalnum((unsigned char)text[i]) && !(is_inside && strchr("-_.", text[i])))
            return false;
    }
    return true;
}

static bool is_label_name(const char *text)
{
    const char *slash = strchr(text, '/');
    CLEANUP_FREE char *prefix = xstrndup(text, slash ? (size_t)(slash - text) : 0);
    const char *word = slash ? slash + 1 : text;
    return *word && is_label_word(word) && (!slash || is_name(prefix, true, SUBDOMAIN_MAX));
}

/* An image reference is printable ASCII without spaces. The kubelet checks the rest. */
static bool is_image(const char *text)
{
    for (const char *at = text; *at; at++)
        if (*at <= ' ' || *at > '~')
            return false;
    return *text != '\0';
}

static int check_labels(const cJSON *labels, struct error **err)
{
    JSON_EACH (label, labels) {
        if (!is_label_name(label->string) || !cJSON_IsString(label) || !is_label_word(label->valuestring))
            return error_set(
                err, ERROR_USAGE,
                "--label %.80s=%.80s is not a valid label: name and value take at most %d letters, digits "
                "and -_. and start and end with a letter or digit; the name may have a DOMAIN/ prefix",
                label->string, cJSON_IsString(label) ? label->valuestring : "", LABEL_MAX);
        if (str_equal(label->string, VOLUME_JOB_LABEL))
            return error_set(err, ERROR_USAGE, "--label %s is reserved for the Job: remove it",
                             VOLUME_JOB_LABEL);
    }
    return 0;
}

static int check(const struct volume_job *job, const char *base, struct error **err)
{
    if (!job->namespace || !is_name(job->namespace, false, LABEL_MAX))
        return error_set(err, ERROR_INVALID, "%.80s is not a valid namespace name",
                         job->namespace && *job->namespace ? job->namespace : "an empty name");
    if (!is_name(base, false, LABEL_MAX - HASH_DIGITS - 1))
        return error_set(
            err, ERROR_USAGE,
            "--unit %.80s is not valid in a name: use at most %zu lowercase letters, digits and dashes",
            job->unit, LABEL_MAX - HASH_DIGITS - 2 - strlen(VOLUME_JOB_NAME));
    if (job->image && !is_image(job->image))
        return error_set(err, ERROR_USAGE, "--image \"%.80s\" is not a valid image reference", job->image);
    JSON_EACH (secret, job->secrets)
        if (!cJSON_IsString(secret) || !is_name(secret->valuestring, true, SUBDOMAIN_MAX))
            return error_set(err, ERROR_USAGE, "--pull-secret %.80s is not a valid Secret name",
                             cJSON_IsString(secret) ? secret->valuestring : "");
    JSON_EACH (set, job->declared)
        if (!is_name(json_str(set, "name"), true, SUBDOMAIN_MAX))
            return error_set(err, ERROR_INVALID, "%.80s is not a valid StatefulSet name",
                             json_str(set, "name"));
    return check_labels(job->labels, err);
}

/* --- pieces --------------------------------------------------------------------------------------------- */

/* Appends an object with its metadata to array. own_label is the value of VOLUME_JOB_LABEL, or NULL for
 * none. */
static cJSON *add_object(cJSON *array, const struct volume_job *job, const char *version, const char *kind,
                         const char *name, const char *own_label)
{
    cJSON *object = json_make("{apiVersion: %s, kind: %s, metadata: {name: %s, namespace: %s}}", version,
                              kind, name, job->namespace);
    json_append_item(array, object);
    if (!own_label && cJSON_GetArraySize(job->labels) == 0)
        return object;
    cJSON *labels = json_add_object(json_get(object, "metadata"), "labels");
    if (own_label)
        json_add_str(labels, VOLUME_JOB_LABEL, own_label);
    JSON_EACH (label, job->labels)
        json_add_str(labels, label->string, label->valuestring);
    return object;
}

static void add_account(cJSON *array, const struct volume_job *job, const char *base)
{
    cJSON *account = add_object(array, job, "v1", "ServiceAccount", base, NULL);
    if (cJSON_GetArraySize(job->secrets) == 0)
        return;
    cJSON *secrets = json_add_array(account, "imagePullSecrets");
    JSON_EACH (secret, job->secrets)
        json_append_item(secrets, json_make("{name: %s}", secret->valuestring));
}

/* Grants exactly what the script needs. The PVC rule has no resourceNames, because a list cannot be
 * restricted by name and the PVCs' names are not known in advance. */
static void add_role(cJSON *array, const struct volume_job *job, const char *base)
{
    cJSON *names = json_new_array();
    JSON_EACH (set, job->declared)
        json_append_str(names, json_str(set, "name"));
    cJSON *rules =
        json_make("[{apiGroups: [apps], resources: [statefulsets], resourceNames: %p, verbs: [get, delete]},"
                  " {apiGroups: [''], resources: [persistentvolumeclaims], verbs: [get, list, patch]}]",
                  names);
    if (job->protects_pods)
        json_append_item(rules, json_make("{apiGroups: [''], resources: [pods], verbs: [get, list, patch]}"));
    json_add_item(add_object(array, job, "rbac.authorization.k8s.io/v1", "Role", base, NULL), "rules", rules);
}

static void add_binding(cJSON *array, const struct volume_job *job, const char *base)
{
    cJSON *binding = add_object(array, job, "rbac.authorization.k8s.io/v1", "RoleBinding", base, NULL);
    json_add_item(binding, "roleRef",
                  json_make("{apiGroup: rbac.authorization.k8s.io, kind: Role, name: %s}", base));
    json_add_item(binding, "subjects",
                  json_make("[{kind: ServiceAccount, name: %s, namespace: %s}]", base, job->namespace));
}

/* Allows any address on the ports of DNS and the API server. A NetworkPolicy sees a Service's address after
 * translation, and that address differs between clusters. */
static void add_policy(cJSON *array, const struct volume_job *job, const char *base)
{
    cJSON *spec = json_make("{podSelector: {matchLabels: {%s: %s}}, policyTypes: [Egress],"
                            " egress: [{ports: [{protocol: UDP, port: 53}, {protocol: TCP, port: 53}]},"
                            "          {ports: [{protocol: TCP, port: 443}, {protocol: TCP, port: 6443}]}]}",
                            VOLUME_JOB_LABEL, base);
    if (job->api_port != 0 && job->api_port != 443 && job->api_port != 6443)
        json_append_item(json_get(cJSON_GetArrayItem(json_get(spec, "egress"), 1), "ports"),
                         json_make("{protocol: TCP, port: %d}", job->api_port));
    json_add_item(add_object(array, job, "networking.k8s.io/v1", "NetworkPolicy", base, NULL), "spec", spec);
}

/* --- the Job -------------------------------------------------------------------------------------------- */

/* kubectl writes its discovery cache below HOME, so that is the writable /tmp. The probes exist only for
 * admission policies that demand them; their delay of a year keeps them from running. */
static cJSON *make_container(const struct volume_job *job, const char *declared)
{
    return json_make("{name: %s, image: %s, command: [sh, -c, %s],"
                     " env: [{name: HOME, value: /tmp},"
                     "       {name: RESIZE_NAMESPACE, value: %s},"
                     "       {name: RESIZE_DECLARED, value: %s}],"
                     " securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true,"
                     "                   capabilities: {drop: [ALL]}},"
                     " readinessProbe: {exec: {command: [sh, -c, 'exit 1']}, initialDelaySeconds: 31536000},"
                     " livenessProbe: {exec: {command: [sh, -c, 'exit 0']}, initialDelaySeconds: 31536000},"
                     " volumeMounts: [{name: tmp, mountPath: /tmp}]}",
                     VOLUME_JOB_CONTAINER, job->image ?: VOLUME_JOB_IMAGE, volume_script_text(),
                     job->namespace, declared);
}

/* podFailurePolicy requires restartPolicy Never. */
static cJSON *make_pod(const struct volume_job *job, const char *base, const char *declared)
{
    cJSON *security = json_make(
        "{runAsNonRoot: true, runAsUser: %d, runAsGroup: %d, seccompProfile: {type: RuntimeDefault}}", USER,
        USER);
    if (job->has_assigned_user) {
        json_remove(security, "runAsUser");
        json_remove(security, "runAsGroup");
    }
    return json_make("{serviceAccountName: %s, restartPolicy: Never, securityContext: %p,"
                     " containers: [%p], volumes: [{name: tmp, emptyDir: {}}]}",
                     base, security, make_container(job, declared));
}

/* The first digits of the SHA-256 of the pod spec with sorted keys. The caller frees it. */
static char *hash_of(const cJSON *pod)
{
    CLEANUP_FREE char *text = json_print_sorted(pod);
    uint8_t digest[SHA256_SIZE];
    sha256_once(text, strlen(text), digest);
    return hex_encode(digest, HASH_DIGITS / 2);
}

/* Exit code 2, a refusal, fails the Job without a retry. A disruption such as a node drain does not count
 * toward backoffLimit. */
static cJSON *make_failure_policy(void)
{
    return json_make(
        "{rules: [{action: FailJob, onExitCodes: {containerName: %s, operator: In, values: [2]}},"
        "         {action: Ignore, onPodConditions: [{type: DisruptionTarget, status: True}]}]}",
        VOLUME_JOB_CONTAINER);
}

static void add_job(cJSON *array, const struct volume_job *job, const char *base, const char *declared)
{
    cJSON *pod = make_pod(job, base, declared);
    CLEANUP_FREE char *hash = hash_of(pod);
    CLEANUP_FREE char *name = xasprintf("%s-%s", base, hash);
    cJSON *spec = json_make("{backoffLimit: %d, podFailurePolicy: %p,"
                            " template: {metadata: {labels: {%s: %s}}, spec: %p}}",
                            TRIES, make_failure_policy(), VOLUME_JOB_LABEL, base, pod);
    json_add_item(add_object(array, job, "batch/v1", "Job", name, base), "spec", spec);
}

int volume_job_build(const struct volume_job *job, cJSON **ret, struct error **err)
{
    PRE(cJSON_GetArraySize(job->declared) > 0);
    bool is_default = !job->unit || !*job->unit || str_equal(job->unit, "base");
    CLEANUP_FREE char *base =
        is_default ? xstrdup(VOLUME_JOB_NAME) : xasprintf("%s-%s", VOLUME_JOB_NAME, job->unit);
    CLEANUP_FREE char *declared = volume_declared_text(job->declared);
    int r = check(job, base, err);
    if (r < 0)
        return r;
    if (strlen(declared) > DECLARED_MAX)
        return error_set(
            err, ERROR_INVALID,
            "%d StatefulSets are too many for one Job: split them across Jobs with different --unit names",
            cJSON_GetArraySize(job->declared));
    cJSON *objects = json_new_array();
    add_account(objects, job, base);
    add_role(objects, job, base);
    add_binding(objects, job, base);
    add_policy(objects, job, base);
    add_job(objects, job, base, declared);
    *ret = objects;
    return 0;
}
