/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/shared/manifest.h"
#include "base/documents.h"
#include "base/json_index.h"
#include "cli/warnings.h"
#include "ctl/shared/helm_check.h"
#include "ctl/shared/helm_folded.h"
#include "env/file.h"
#include "kube/object.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    INPUT_MAX = 64 << 20, /* bytes in all files together; base/yaml.h has the same limit for one file */
    OBJECTS_MAX = 10000,
    FILES_MAX = 10000,
    LISTS_MAX = 8, /* nesting depth of Lists */
};

/* The state of reading all the paths of -f. */
struct reading {
    struct manifests *manifests;
    size_t bytes;
    size_t files;
    bool had_stdin;
    bool is_recursive;
    bool is_filter;
    struct error **err;
};

void manifests_done(struct manifests *manifests)
{
    EACH (manifest, manifests->items, manifests->count) {
        json_delete(manifest->object);
        free(manifest->origin);
        free(manifest->source);
    }
    free(manifests->items);
    *manifests = (struct manifests){0};
}

struct manifests manifests_take(struct manifests *manifests, bool (*is_taken)(const cJSON *object))
{
    struct manifests taken = {0};
    size_t kept = 0;
    for (size_t i = 0; i < manifests->count; i++) {
        if (is_taken(manifests->items[i].object))
            APPEND(taken.items, taken.count, manifests->items[i]);
        else
            manifests->items[kept++] = manifests->items[i];
    }
    manifests->count = kept;
    return taken;
}

char *manifest_text(const struct manifest *manifest)
{
    const char *kind = json_str(manifest->object, "kind");
    const char *name = kube_object_name(manifest->object);
    const char *namespace = kube_object_namespace(manifest->object);
    return xasprintf("%s %s%s%s (%s)", kind ? kind : "object", name ? name : "without a name",
                     namespace ? " in namespace " : "", namespace ? namespace : "", manifest->origin);
}

/* --- one document --------------------------------------------------------------------------------------- */

static int check(const struct manifest *manifest, struct error **err)
{
    const cJSON *object = manifest->object;
    const char *origin = manifest->origin;
    if (!cJSON_IsObject(object))
        return error_set(err, ERROR_INVALID,
                         "%s: not an object, but %s: each YAML document must be one object", origin,
                         cJSON_IsArray(object) ? "a list" : "a single value");
    const char *kind = json_str(object, "kind");
    const char *version = json_str(object, "apiVersion");
    if (!kind || !*kind || !version || !*version)
        return error_set(err, ERROR_INVALID, "%s: the object has no %s (for example, %s)", origin,
                         kind && *kind ? "apiVersion" : "kind",
                         kind && *kind ? "apiVersion: apps/v1" : "kind: StatefulSet");
    return 0;
}

/* YAML reads an unquoted 2024 as a number. Such a namespace would count as unset, and the object would go to
 * a different namespace. */
static int check_is_text(const struct manifest *manifest, const char *field, struct error **err)
{
    const cJSON *value = json_get(manifest->object, "metadata", field);
    if (!value || cJSON_IsString(value) || cJSON_IsNull(value))
        return 0;
    CLEANUP_FREE char *text = json_print(value);
    return error_set(err, ERROR_INVALID, "%s: the %s has a metadata.%s that is not a string: %.40s%s",
                     manifest->origin, json_str(manifest->object, "kind"), field, text,
                     cJSON_IsNumber(value) || cJSON_IsBool(value) ? ": quote it" : "");
}

static int check_name(const struct manifest *manifest, struct error **err)
{
    const char *kind = json_str(manifest->object, "kind");
    int r = check_is_text(manifest, "name", err);
    if (r == 0)
        r = check_is_text(manifest, "namespace", err);
    if (r < 0 || kube_object_name(manifest->object))
        return r;
    if (json_get(manifest->object, "metadata", "generateName"))
        return error_set(err, ERROR_INVALID,
                         "%s: the %s has generateName, which apply does not support: set metadata.name, or "
                         "use `kubectl create`",
                         manifest->origin, kind);
    return error_set(err, ERROR_INVALID, "%s: the %s has no metadata.name: give it one", manifest->origin,
                     kind);
}

static int keep(struct reading *reading, struct manifest *manifest)
{
    struct manifests *manifests = reading->manifests;
    if (manifests->count == OBJECTS_MAX)
        return error_set(reading->err, ERROR_TOO_LARGE,
                         "%s: more than %d objects: split the input across several runs", manifest->origin,
                         OBJECTS_MAX);
    APPEND(manifests->items, manifests->count, *manifest);
    *manifest = (struct manifest){0};
    return 0;
}

static bool is_list(const cJSON *object)
{
    const char *kind = json_str(object, "kind");
    return kind && (str_equal(kind, "List") || (str_ends_with(kind, "List") && json_get(object, "items")));
}

/* The items of a list from the API, such as a ConfigMapList, have no kind of their own. */
static void inherit_kind(cJSON *item, const cJSON *list)
{
    if (!cJSON_IsObject(item) || json_get(item, "kind") || json_get(item, "apiVersion"))
        return;
    const char *list_kind = json_str(list, "kind");
    CLEANUP_FREE char *kind = xstrndup(list_kind, strlen(list_kind) - strlen("List"));
    json_add_str(item, "kind", kind);
    json_add_str(item, "apiVersion", json_str(list, "apiVersion"));
}

/* Takes ownership of manifest. */
static int add(struct reading *reading, struct manifest manifest, int depth)
{
    int r = check(&manifest, reading->err);
    if (r == 0 && !is_list(manifest.object)) {
        r = reading->is_filter ? 0 : check_name(&manifest, reading->err);
        if (r == 0)
            r = keep(reading, &manifest);
    } else if (r == 0) {
        cJSON *items = json_get(manifest.object, "items");
        int number = 0;
        if (!(cJSON_IsArray(items) || cJSON_IsNull(items)) || depth == LISTS_MAX)
            r = error_set(reading->err, ERROR_INVALID, "%s: %s", manifest.origin,
                          depth == LISTS_MAX ? "Lists are nested too deeply"
                                             : "the items field of a List must be a list");
        while (r == 0 && items->child) {
            cJSON *item = cJSON_DetachItemViaPointer(items, items->child);
            inherit_kind(item, manifest.object);
            char *origin = xasprintf("%s, item %d", manifest.origin, ++number);
            r = add(reading, (struct manifest){.object = item, .origin = origin}, depth + 1);
        }
    }
    json_delete(manifest.object);
    free(manifest.origin);
    free(manifest.source);
    return r;
}

/* A position in a file, at the start of a line. */
struct cursor {
    const char *at;
    int line;
};

/* Advances past the document that starts at `line`, and returns its text between two "---" lines. */
static char *cut_document(struct cursor *cursor, int line)
{
    const char *start = cursor->at;
    while (*cursor->at) {
        bool is_separator = str_starts_with(cursor->at, "---");
        if (is_separator && cursor->line > line)
            break;
        cursor->at += strcspn(cursor->at, "\n");
        cursor->at += *cursor->at == '\n';
        cursor->line++;
        if (is_separator)
            start = cursor->at;
    }
    int length = (int)(cursor->at - start);
    return xasprintf("%.*s%s", length, start, length > 0 && start[length - 1] != '\n' ? "\n" : "");
}

/* NULL unless the text, as one more document of a YAML stream, is exactly that object. */
static char *source_of(const cJSON *object, struct cursor *cursor, int line)
{
    CLEANUP_FREE char *source = cut_document(cursor, line);
    CLEANUP_FREE char *stream = xasprintf("---\n%s", source);
    struct yaml_documents again = {0};
    bool is_same = yaml_parse(stream, strlen(stream), "", &again, NULL) == 0 && again.count == 1 &&
                   json_equal(again.items[0], object);
    yaml_documents_done(&again);
    return is_same ? STEAL(source) : NULL;
}

static bool is_helm_progress(const char *at)
{
    static const char *const patterns[] = {
        /* a pull */
        "Pulled: *", "Digest: *", "Pulling *", "Warning: chart media type *",
        "WARNING: Verification not found *",
        /* a version with a plus sign */
        "* contains an underscore.", "OCI artifact references *", "storing semantic versions, *",
        "an underscore (_) in *", "a plus (+) when *",
        /* an update of the repositories */
        "Getting updates for *", "Hang tight while *", "...Successfully got *",
        "...Unable to get an update *", "Update Complete. *",
        /* dependencies */
        "Saving *", "Downloading *", "Already downloaded *", "Dependency *", "Archiving *",
        "Repository from local path: *", "Could not verify * (Skipping)*", "Deleting outdated charts*"};
    CLEANUP_FREE char *line = xstrndup(at, strcspn(at, "\r\n"));
    return ANY(pattern, patterns, ARRAY_SIZE(patterns), fnmatch(*pattern, line, 0) == 0);
}

/* `helm template` prints these lines before its first "---" when it downloads a chart. They become blank, so
 * that line numbers stay. */
static void blank_helm_progress(struct buf *text)
{
    const char *start = buf_text(text), *at = start;
    /* A line may be followed by an empty one, or by its cause after a tab. */
    while ((is_helm_progress(at) || (at > start && strspn(at, "\t\r\n") > 0)) && strchr(at, '\n'))
        at = strchr(at, '\n') + 1;
    for (size_t i = 0; str_starts_with(at, "---") && start + i < at; i++)
        text->data[i] = start[i] == '\n' ? '\n' : ' ';
}

static int add_text(struct reading *reading, struct buf *text, const char *name)
{
    blank_helm_progress(text);
    helm_folded_repair(text);
    struct yaml_documents documents = {0};
    struct warnings warnings = {0};
    int r = documents_parse(buf_text(text), text->length, name, warnings_print, &warnings, &documents,
                            reading->err);
    warnings_done(&warnings);
    struct cursor cursor = {buf_text(text), 1};
    for (size_t i = 0; r == 0 && i < documents.count; i++) {
        struct manifest manifest = {.origin = xasprintf("%s, line %d", name, documents.lines[i])};
        manifest.object = STEAL(documents.items[i]);
        if (reading->is_filter)
            manifest.source = source_of(manifest.object, &cursor, documents.lines[i]);
        r = add(reading, manifest, 0);
    }
    yaml_documents_done(&documents);
    return r;
}

/* --- files ---------------------------------------------------------------------------------------------- */

static int add_file(struct reading *reading, const char *path, const char *name)
{
    CLEANUP_BUF struct buf text = BUF_INIT(INPUT_MAX - reading->bytes);
    if (++reading->files > FILES_MAX)
        return error_set(reading->err, ERROR_TOO_LARGE,
                         "%s: more than %d files: split the input across several runs", name, FILES_MAX);
    int r = real_read_file(NULL, path, &text, reading->err);
    if (r == -ERROR_TOO_LARGE) {
        if (reading->err)
            error_free(STEAL(*reading->err));
        return error_set(reading->err, ERROR_TOO_LARGE,
                         "%s: more than %d MiB of manifests: split the input across several runs", name,
                         INPUT_MAX >> 20);
    }
    reading->bytes += text.length;
    return r < 0 ? r : add_text(reading, &text, name);
}

/* Hidden entries are skipped. A mounted ConfigMap has each file a second time in a hidden directory, so its
 * objects would be read twice. */
static int is_visible(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

static bool is_manifest_name(const char *name)
{
    return str_ends_with(name, ".yaml") || str_ends_with(name, ".yml") || str_ends_with(name, ".json");
}

static int by_bytes(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name); /* the order must not depend on the locale */
}

static int add_folder(struct reading *reading, const char *path)
{
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, is_visible, by_bytes);
    if (count < 0)
        return error_set_errno(reading->err, errno, "cannot read directory %s", path);
    int r = 0;
    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *file =
            xasprintf("%s%s%s", path, str_ends_with(path, "/") ? "" : "/", entries[i]->d_name);
        /* Links to directories are not followed, so there are no cycles. */
        struct stat about;
        bool is_folder = lstat(file, &about) == 0 && S_ISDIR(about.st_mode);
        if (r == 0 && is_folder && reading->is_recursive)
            r = add_folder(reading, file);
        else if (r == 0 && !is_folder && is_manifest_name(file))
            r = add_file(reading, file, file);
        free(entries[i]);
    }
    free(entries);
    return r;
}

static int add_path(struct reading *reading, const char *path)
{
    struct stat about;
    if (str_equal(path, "-")) {
        if (reading->had_stdin)
            return error_set(reading->err, ERROR_USAGE,
                             "-f - is given twice: standard input can be read only once");
        reading->had_stdin = true;
        return add_file(reading, "/dev/stdin", "standard input");
    }
    if (str_starts_with(path, "http://") || str_starts_with(path, "https://"))
        return error_set(
            reading->err, ERROR_USAGE,
            "-f %s: URLs are not supported; download and review the manifest, then pass the file", path);
    if (stat(path, &about) < 0)
        return error_set_errno(reading->err, errno, "cannot open %s", path);
    size_t before = reading->files;
    int r = S_ISDIR(about.st_mode) ? add_folder(reading, path) : add_file(reading, path, path);
    if (r == 0 && reading->files == before)
        return error_set(reading->err, ERROR_INVALID, "directory %s has no *.yaml, *.yml or *.json files%s",
                         path, reading->is_recursive ? "" : " (subdirectories are not read without -R)");
    return r;
}

static int read_all(const struct options *options, bool is_filter, struct manifests *ret, struct error **err)
{
    struct manifests manifests = {0};
    struct reading reading = {.manifests = &manifests,
                              .is_recursive = option_flag(options, "recursive"),
                              .is_filter = is_filter,
                              .err = err};
    const char *overlay = option_text(options, "kustomize");
    if (overlay)
        return error_set(err, ERROR_USAGE,
                         "-k is not supported: run `kubectl kustomize %s | neosetctl %s -f -`", overlay,
                         option_command_name(options));
    int count = option_count(options, "filename");
    if (count == 0 && (!is_filter || isatty(STDIN_FILENO)))
        return error_set(err, ERROR_USAGE, "%s needs -f FILE (or a directory, or - for standard input)",
                         option_command_name(options));
    int r = count == 0 ? add_path(&reading, "-") : 0;
    for (int i = 0; r == 0 && i < count; i++)
        r = add_path(&reading, option_text_at(options, "filename", i));
    if (r == 0 && manifests.count == 0)
        r = error_set(err, ERROR_INVALID, "there is no object in %s",
                      count == 0 ? "standard input" : option_text_at(options, "filename", 0));
    if (r < 0)
        manifests_done(&manifests);
    else
        *ret = manifests;
    return r == -ERROR_TOO_LARGE ? -ERROR_INVALID : r;
}

int manifests_read(const struct options *options, struct manifests *ret, struct error **err)
{
    int r = read_all(options, false, ret, err);
    if (r < 0)
        return r;
    CLEANUP_MANIFESTS struct manifests only_for_helm = manifests_take(ret, helm_check_is);
    return 0;
}

int manifests_read_for_filter(const struct options *options, struct manifests *ret, struct error **err)
{
    return read_all(options, true, ret, err);
}

/* --- duplicates ----------------------------------------------------------------------------------------- */

/* "GROUP/KIND/NAMESPACE/NAME". The caller frees it. */
static char *identity_of(const cJSON *object)
{
    const char *version = json_str(object, "apiVersion"), *slash = strchr(version, '/');
    return xasprintf("%.*s/%s/%s/%s", slash ? (int)(slash - version) : 0, version, json_str(object, "kind"),
                     kube_object_namespace(object) ?: "", kube_object_name(object));
}

int manifests_check_unique(const struct manifests *manifests, struct error **err)
{
    CLEANUP_JSON_INDEX struct json_index seen = {0};
    EACH (manifest, manifests->items, manifests->count) {
        CLEANUP_FREE char *identity = identity_of(manifest->object);
        struct json_nodes same = json_index_find(&seen, "%s", identity);
        if (same.count > 0) {
            const struct manifest *first =
                FIND(other, manifests->items, manifests->count, other->object == same.items[0]);
            ENSURE(first);
            CLEANUP_FREE char *second = manifest_text(manifest);
            return error_set(err, ERROR_INVALID, "%s is defined twice, first in %s: remove one definition",
                             second, first->origin);
        }
        json_index_add(&seen, manifest->object, "%s", identity);
    }
    return 0;
}
