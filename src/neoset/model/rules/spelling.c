/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/spelling.h"

#include "volume/quantity.h"

/* Optional fields (Kubernetes 1.36) where "", 0, false or {} equals leaving the field out, sorted by the key
 * of the enclosing object or list. In other fields, such as runAsUser, a zero value has its own meaning. */
static const struct zero_fields {
    const char *parent;
    const char *strings, *numbers, *booleans, *maps;
} zero_fields[] = {
    {"awsElasticBlockStore", .strings = "fsType", .numbers = "partition", .booleans = "readOnly"},
    {"azureFile", .booleans = "readOnly"},
    {"cephfs", .strings = "path user secretFile", .booleans = "readOnly"},
    {"cinder", .strings = "fsType", .booleans = "readOnly"},
    {"claims", .strings = "request"},
    {"configMap", .strings = "name"},
    {"configMapKeyRef", .strings = "name"},
    {"configMapRef", .strings = "name"},
    {"containers",
     .strings = "image workingDir terminationMessagePath terminationMessagePolicy imagePullPolicy",
     .booleans = "stdin stdinOnce tty"},
    {"csi", .maps = "volumeAttributes"},
    {"emptyDir", .strings = "medium"},
    {"env", .strings = "value"},
    {"envFrom", .strings = "prefix"},
    {"exitCodes", .strings = "operator"},
    {"fc", .strings = "fsType", .booleans = "readOnly"},
    {"fieldRef", .strings = "apiVersion"},
    {"fileKeyRef", .booleans = "optional"},
    {"flexVolume", .strings = "fsType", .booleans = "readOnly", .maps = "options"},
    {"flocker", .strings = "datasetName datasetUUID"},
    {"gcePersistentDisk", .strings = "fsType", .numbers = "partition", .booleans = "readOnly"},
    {"gitRepo", .strings = "revision directory"},
    {"glusterfs", .booleans = "readOnly"},
    {"httpGet", .strings = "path host scheme"},
    {"image", .strings = "reference pullPolicy"},
    {"imagePullSecrets", .strings = "name"},
    {"iscsi", .numbers = "lun", .strings = "iscsiInterface fsType",
     .booleans = "readOnly chapAuthDiscovery chapAuthSession"},
    {"labelSelector", .maps = "matchLabels"},
    {"metadata", .strings = "name generateName namespace", .maps = "labels annotations"},
    {"namespaceSelector", .maps = "matchLabels"},
    {"nfs", .booleans = "readOnly"},
    {"nodePublishSecretRef", .strings = "name"},
    {"options", .strings = "name"},
    {"persistentVolumeClaim", .booleans = "readOnly"},
    {"photonPersistentDisk", .strings = "fsType"},
    {"podCertificate", .strings = "signerName keyType credentialBundlePath keyPath certificateChainPath",
     .maps = "userAnnotations"},
    {"ports", .strings = "name protocol hostIP", .numbers = "hostPort"},
    {"portworxVolume", .strings = "fsType", .booleans = "readOnly"},
    {"probe",
     .numbers = "initialDelaySeconds timeoutSeconds periodSeconds successThreshold failureThreshold"},
    {"quobyte", .booleans = "readOnly", .strings = "user group tenant"},
    {"rbd", .strings = "fsType pool user keyring", .booleans = "readOnly"},
    {"resourceFieldRef", .strings = "containerName"},
    {"resources", .maps = "limits requests"},
    {"restartPolicyRules", .strings = "action"},
    {"scaleIO", .booleans = "sslEnabled readOnly",
     .strings = "protectionDomain storagePool storageMode volumeName fsType"},
    {"seLinuxOptions", .strings = "user role type level"},
    {"secret", .strings = "secretName name"},
    {"secretKeyRef", .strings = "name"},
    {"secretRef", .strings = "name"},
    {"selector", .maps = "matchLabels"},
    {"serviceAccountToken", .strings = "audience"},
    {"sleep", .numbers = "seconds"},
    {"spec",
     .strings = "volumeName restartPolicy dnsPolicy serviceAccountName serviceAccount nodeName hostname "
                "subdomain schedulerName priorityClassName",
     .maps = "nodeSelector overhead", .booleans = "hostNetwork hostPID hostIPC"},
    {"storageos", .strings = "volumeName volumeNamespace fsType", .booleans = "readOnly"},
    {"tcpSocket", .strings = "host"},
    {"tolerations", .strings = "key operator value effect"},
    {"volumeMounts", .booleans = "readOnly", .strings = "subPath subPathExpr"},
    {"vsphereVolume", .strings = "fsType storagePolicyName storagePolicyID"},
};

static bool has_word(const char *words, const char *word)
{
    while (words && *words) {
        size_t length = strcspn(words, " ");
        if (strncmp(words, word, length) == 0 && !word[length])
            return true;
        words += length + (words[length] == ' ');
    }
    return false;
}

static int compare_parent(const void *key, const void *row)
{
    return strcmp(key, ((const struct zero_fields *)row)->parent);
}

static bool is_omitted(const char *parent, const cJSON *member)
{
    const struct zero_fields *row =
        bsearch(parent, zero_fields, ARRAY_SIZE(zero_fields), sizeof(*row), compare_parent);
    int64_t number = 0;
    if (!row)
        return false;
    if (cJSON_IsString(member))
        return !*member->valuestring && has_word(row->strings, member->string);
    if (cJSON_IsObject(member))
        return !member->child && has_word(row->maps, member->string);
    if (json_node_int64(member, &number))
        return number == 0 && has_word(row->numbers, member->string);
    return cJSON_IsFalse(member) && has_word(row->booleans, member->string);
}

enum { NANO_PER_MILLI = 1000000 };

/* The exact value, rounded up to a multiple of step_nano; a copy if it is not a quantity. */
static cJSON *quantity_value(const cJSON *node, unsigned step_nano)
{
    struct quantity value;
    if (!quantity_of(node, &value) || value.nano + step_nano < value.nano)
        return json_copy(node);
    value.nano = (value.nano + step_nano - 1) / step_nano * step_nano;
    CLEANUP_FREE char *text = quantity_exact_text(&value);
    return json_new_str(text);
}

static void unify_resource_list(cJSON *object, const char *key)
{
    const cJSON *list = json_get(object, key);
    if (!cJSON_IsObject(list))
        return;
    cJSON *unified = json_new_object();
    JSON_EACH (member, list)
        json_set_item(unified, member->string, quantity_value(member, NANO_PER_MILLI));
    json_set_item(object, key, unified);
}

/* The suffix matters here: 1Mi is a valid divisor, and 1048576 is not. */
static void unify_divisor(cJSON *selector)
{
    const cJSON *divisor = json_get(selector, "divisor");
    struct quantity value;
    CLEANUP_FREE char *written = NULL;
    if (!divisor || quantity_read(divisor, &value, &written, NULL) < 0)
        return;
    CLEANUP_FREE char *stored = quantity_echo(written);
    if (stored)
        json_set_str(selector, "divisor", stored);
}

const char *spelling_default_pull_policy(const char *image)
{
    if (!image || !*image)
        return NULL;
    const char *slash = strrchr(image, '/');
    const char *tag = strpbrk(slash ?: image, ":@");
    return !tag || str_equal(tag, ":latest") || str_starts_with(tag, ":latest@") ? "Always" : "IfNotPresent";
}

const char *spelling_pull_policy(const cJSON *container)
{
    const char *written = json_str(container, "imagePullPolicy");
    return written && *written ? written : spelling_default_pull_policy(json_str(container, "image"));
}

static void set_if_absent(cJSON *object, const char *key, const char *value)
{
    if (value && !json_get(object, key))
        json_add_str(object, key, value);
}

static void unify_spec(cJSON *spec)
{
    const char *alias = json_str(spec, "serviceAccount");
    set_if_absent(spec, "serviceAccountName", alias);
    if (alias)
        json_remove(spec, "serviceAccount");
    unify_resource_list(spec, "overhead");
}

static void unify_object(cJSON *object, const char *key)
{
    if (str_equal(key, "spec")) {
        unify_spec(object);
    } else if (str_equal(key, "containers")) {
        set_if_absent(object, "imagePullPolicy", spelling_pull_policy(object));
    } else if (str_equal(key, "image")) {
        set_if_absent(object, "pullPolicy", spelling_default_pull_policy(json_str(object, "reference")));
    } else if (str_equal(key, "resources")) {
        unify_resource_list(object, "limits");
        unify_resource_list(object, "requests");
    } else if (str_equal(key, "resourceFieldRef")) {
        unify_divisor(object);
    } else if (str_equal(key, "emptyDir") && json_get(object, "sizeLimit")) {
        json_set_item(object, "sizeLimit", quantity_value(json_get(object, "sizeLimit"), 1));
    } else if (str_equal(key, "volumes") && cJSON_GetArraySize(object) == 1 && json_get(object, "name")) {
        (void)json_add_object(object, "emptyDir");
    }
}

static const char *table_key(const char *key)
{
    if (str_equal(key, "initContainers"))
        return "containers";
    return str_ends_with(key, "Probe") ? "probe" : key;
}

/* The parser bounds the depth. */
static void unify(cJSON *node, const char *key)
{
    PRE(node);
    bool is_object = cJSON_IsObject(node);
    for (cJSON *child = node->child, *next = NULL; child; child = next) {
        next = child->next;
        if (child->child)
            unify(child, is_object ? table_key(child->string) : key);
        if (is_object && is_omitted(key, child))
            json_delete(cJSON_DetachItemViaPointer(node, child));
    }
    if (is_object)
        unify_object(node, key);
}

void spelling_unify(cJSON *template)
{
    unify(template, "");
}
