/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/defaults.h"

#include "base/sha256.h"
#include "neoset/model/rules/spelling.h"

#include <stdio.h>

/* The defaults that the API server (1.36) adds to a pod template, and the zero values that it omits. Paths
 * have no indexes. "C" stands for containers, initContainers and ephemeralContainers, "P" for the three
 * probes, and "H" for the two lifecycle handlers. */
struct default_value {
    const char *path;
    const char *value; /* JSON text */
};

static const struct default_value table[] = {
    {"metadata", "{}"},
    {"metadata.labels", "{}"},
    {"metadata.annotations", "{}"},
    {"spec.restartPolicy", "\"Always\""},
    {"spec.terminationGracePeriodSeconds", "30"},
    {"spec.dnsPolicy", "\"ClusterFirst\""},
    {"spec.schedulerName", "\"default-scheduler\""},
    {"spec.enableServiceLinks", "true"},
    {"spec.securityContext", "{}"},
    {"spec.nodeSelector", "{}"},
    {"spec.affinity", "{}"},
    {"spec.overhead", "{}"},
    {"spec.resources", "{}"},
    {"spec.hostNetwork", "false"},
    {"spec.hostPID", "false"},
    {"spec.hostIPC", "false"},
    {"spec.serviceAccountName", "\"\""},
    {"spec.serviceAccount", "\"\""},
    {"spec.nodeName", "\"\""},
    {"spec.hostname", "\"\""},
    {"spec.subdomain", "\"\""},
    {"spec.priorityClassName", "\"\""},
    {"spec.C.terminationMessagePath", "\"/dev/termination-log\""},
    {"spec.C.terminationMessagePolicy", "\"File\""},
    {"spec.C.workingDir", "\"\""},
    {"spec.C.resources", "{}"},
    {"spec.C.resources.limits", "{}"},
    {"spec.C.resources.requests", "{}"},
    {"spec.C.securityContext.procMount", "\"Default\""},
    {"spec.C.securityContext", "{}"},
    {"spec.C.lifecycle", "{}"},
    {"spec.C.stdin", "false"},
    {"spec.C.stdinOnce", "false"},
    {"spec.C.tty", "false"},
    {"spec.C.ports.protocol", "\"TCP\""},
    {"spec.C.ports.name", "\"\""},
    {"spec.C.ports.hostIP", "\"\""},
    {"spec.C.ports.hostPort", "0"},
    {"spec.C.env.value", "\"\""},
    {"spec.C.env.valueFrom.fieldRef.apiVersion", "\"v1\""},
    {"spec.C.env.valueFrom.resourceFieldRef.divisor", "\"0\""},
    {"spec.C.envFrom.prefix", "\"\""},
    {"spec.C.volumeMounts.readOnly", "false"},
    {"spec.C.volumeMounts.subPath", "\"\""},
    {"spec.C.volumeMounts.subPathExpr", "\"\""},
    {"spec.C.P.timeoutSeconds", "1"},
    {"spec.C.P.periodSeconds", "10"},
    {"spec.C.P.successThreshold", "1"},
    {"spec.C.P.failureThreshold", "3"},
    {"spec.C.P.initialDelaySeconds", "0"},
    {"spec.C.P.httpGet.scheme", "\"HTTP\""},
    {"spec.C.P.httpGet.path", "\"/\""},
    {"spec.C.P.httpGet.host", "\"\""},
    {"spec.C.P.tcpSocket.host", "\"\""},
    {"spec.C.P.grpc.service", "\"\""},
    {"spec.C.lifecycle.H.httpGet.scheme", "\"HTTP\""},
    {"spec.C.lifecycle.H.httpGet.path", "\"/\""},
    {"spec.C.lifecycle.H.httpGet.host", "\"\""},
    {"spec.volumes.secret.defaultMode", "420"},
    {"spec.volumes.configMap.defaultMode", "420"},
    {"spec.volumes.downwardAPI.defaultMode", "420"},
    {"spec.volumes.projected.defaultMode", "420"},
    {"spec.volumes.downwardAPI.items.fieldRef.apiVersion", "\"v1\""},
    {"spec.volumes.downwardAPI.items.resourceFieldRef.divisor", "\"0\""},
    {"spec.volumes.projected.sources.downwardAPI.items.fieldRef.apiVersion", "\"v1\""},
    {"spec.volumes.projected.sources.downwardAPI.items.resourceFieldRef.divisor", "\"0\""},
    {"spec.volumes.projected.sources.serviceAccountToken.expirationSeconds", "3600"},
    {"spec.volumes.hostPath.type", "\"\""},
    {"spec.volumes.nfs.readOnly", "false"},
    {"spec.volumes.persistentVolumeClaim.readOnly", "false"},
    {"spec.volumes.iscsi.iscsiInterface", "\"default\""},
    {"spec.volumes.rbd.pool", "\"rbd\""},
    {"spec.volumes.rbd.user", "\"admin\""},
    {"spec.volumes.rbd.keyring", "\"/etc/ceph/keyring\""},
    {"spec.volumes.azureDisk.cachingMode", "\"ReadWrite\""},
    {"spec.volumes.azureDisk.fsType", "\"ext4\""},
    {"spec.volumes.azureDisk.kind", "\"Shared\""},
    {"spec.volumes.azureDisk.readOnly", "false"},
    {"spec.volumes.scaleIO.storageMode", "\"ThinProvisioned\""},
    {"spec.volumes.scaleIO.fsType", "\"xfs\""},
    {"spec.volumes.ephemeral.volumeClaimTemplate.metadata", "{}"},
    {"spec.volumes.ephemeral.volumeClaimTemplate.spec.volumeMode", "\"Filesystem\""},
};

enum { PATH_MAX_LENGTH = 512 };

/* Abbreviates key to "C", "P" or "H" where the table does. */
static const char *table_key(const char *parent, const char *key)
{
    if (str_equal(parent, "spec") && IS_ONE_OF(key, "containers", "initContainers", "ephemeralContainers"))
        return "C";
    if (str_equal(parent, "spec.C") && IS_ONE_OF(key, "livenessProbe", "readinessProbe", "startupProbe"))
        return "P";
    if (str_equal(parent, "spec.C.lifecycle") && IS_ONE_OF(key, "postStart", "preStop"))
        return "H";
    return key;
}

static bool is_default(const char *path, const cJSON *node)
{
    EACH (row, table, ARRAY_SIZE(table)) {
        if (!str_equal(row->path, path))
            continue;
        CLEANUP_FREE char *text = json_print(node);
        return str_equal(text, row->value);
    }
    return false;
}

/* The API server omits null and empty lists. */
static bool is_empty(const cJSON *node)
{
    return cJSON_IsNull(node) || (cJSON_IsArray(node) && !node->child);
}

void defaults_drop_empty(cJSON *tree)
{
    json_prune(tree, is_empty);
}

/* Depth is bounded by the parser. */
static void strip(cJSON *node, const char *path)
{
    cJSON *next = NULL;
    for (cJSON *child = node->child; child; child = next) {
        next = child->next;
        char below[PATH_MAX_LENGTH];
        const char *key = cJSON_IsArray(node) ? NULL : table_key(path, child->string);
        int length = key ? snprintf(below, sizeof(below), "%s%s%s", path, *path ? "." : "", key)
                         : snprintf(below, sizeof(below), "%s", path);
        /* A path this long is not in the table, so the value is compared unchanged. */
        if (length < 0 || (size_t)length >= sizeof(below))
            continue;
        strip(child, below);
        if (key && (is_empty(child) || is_default(below, child)))
            cJSON_Delete(cJSON_DetachItemViaPointer(node, child));
    }
}

static void remove_if(cJSON *object, const char *key, const char *value)
{
    if (value && str_equal(json_str(object, key), value))
        json_remove(object, key);
}

/* The imagePullPolicy that a template's digest leaves out. For "latest@<digest>" this is not the API server's
 * default, but defaults_digest_template_v1() must not change. So spelling_unify() writes the real default
 * first. */
static const char *omitted_pull_policy(const char *image)
{
    if (!image || !*image)
        return NULL;
    const char *slash = strrchr(image, '/');
    const char *tag = strrchr(slash ?: image, ':');
    bool digest = strchr(image, '@') != NULL;
    bool latest = !digest && (!tag || str_equal(tag, ":latest"));
    return latest ? "Always" : "IfNotPresent";
}

/* A request defaults to the limit. */
static void strip_requests(cJSON *container)
{
    cJSON *resources = json_get(container, "resources");
    cJSON *requests = json_get(resources, "requests");
    JSON_EACH (limit, json_get(resources, "limits")) {
        const cJSON *request = json_get(requests, limit->string);
        if (request && json_equal(request, limit))
            json_remove(requests, limit->string);
    }
    if (requests && !requests->child)
        json_remove(resources, "requests");
}

/* With hostNetwork, hostPort defaults to containerPort. */
static void strip_host_ports(cJSON *container)
{
    JSON_EACH_MUTABLE (port, json_get(container, "ports")) {
        const cJSON *host = json_get(port, "hostPort");
        if (host && json_equal(host, json_get(port, "containerPort")))
            json_remove(port, "hostPort");
    }
}

static void strip_related(cJSON *template)
{
    cJSON *spec = json_get(template, "spec");
    bool host_network = json_bool_or(spec, "hostNetwork", false);
    remove_if(spec, "serviceAccount", json_str(spec, "serviceAccountName"));
    static const char *const lists[] = {"containers", "initContainers"};
    for (size_t list = 0; list < ARRAY_SIZE(lists); list++) {
        JSON_EACH_MUTABLE (container, json_get(spec, lists[list])) {
            remove_if(container, "imagePullPolicy", omitted_pull_policy(json_str(container, "image")));
            strip_requests(container);
            if (host_network)
                strip_host_ports(container);
        }
    }
}

static cJSON *strip_defaults(cJSON *template)
{
    strip_related(template);
    strip(template, "");
    return template;
}

cJSON *defaults_normalise_template(const cJSON *template)
{
    cJSON *copy = json_copy(template);
    defaults_drop_empty(copy);
    spelling_unify(copy);
    return strip_defaults(copy);
}

static void digest_text(const char *text, char digest[static 65])
{
    uint8_t bytes[SHA256_SIZE];
    sha256_once(text, strlen(text), bytes);
    CLEANUP_FREE char *hex = hex_encode(bytes, sizeof(bytes));
    memcpy(digest, hex, 65);
}

void defaults_digest_template(const cJSON *template, char digest[static 65])
{
    CLEANUP_JSON cJSON *normal = defaults_normalise_template(template);
    CLEANUP_FREE char *text = json_print_sorted(normal);
    digest_text(text, digest);
}

void defaults_digest_template_v1(const cJSON *template, char digest[static 65])
{
    CLEANUP_JSON cJSON *normal = strip_defaults(json_copy(template));
    CLEANUP_FREE char *text = json_print_sorted(normal);
    digest_text(text, digest);
}
