/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/helm.h"

#include "env/blame.h"
#include "gitlab/release/chart/quote.h"
#include "kube/wire.h"

#include <utlist.h>

enum {
    ARGUMENT_SPLIT = 64 << 10, /* Linux refuses a single argument of 128 KiB */
    GO_RUNTIME_EXIT = 2,       /* such as "out of memory"; Helm's own errors exit with 1 */
    FIRST_HELM_4_MAJOR = 10,
};
static const struct child_limits limits = {.data_bytes = 1 << 30, .cpu_s = 30};
static const int64_t timeout_us = 60 * US_PER_S;
/* Every thread's stack counts against the memory limit, so their number must not grow with the node. */
static const char *const environment[] = {"HOME=/nonexistent", "GOMAXPROCS=2", NULL};

struct run {
    char **argv;
    size_t count;
    char *input;
    char *blame;
    env_child_done *done;
    void *context;
    struct run *next;
};

struct binary {
    struct helm *helm;
    const char *path; /* NULL: the default stands in */
    bool asking_version;
    char *version;
    char *problem; /* why there is no version */
    int64_t retry_us;
};

struct helm {
    struct chart_shared *shared;
    struct run *queue;
    struct env_child *child; /* of the first in the queue */
    struct binary binaries[HELM_4 + 1];
};

enum helm_program helm_program_for(const struct semver *chart)
{
    return chart->major >= FIRST_HELM_4_MAJOR ? HELM_4 : HELM_DEFAULT;
}

static struct binary *binary_of(struct helm *helm, enum helm_program program)
{
    return &helm->binaries[helm->binaries[program].path ? program : HELM_DEFAULT];
}

/* Takes argument. */
static void add_argument(struct run *run, char *argument)
{
    run->argv = xreallocarray(run->argv, run->count + 2, sizeof(*run->argv));
    run->argv[run->count++] = argument;
    run->argv[run->count] = NULL;
}

static struct run *make_run(struct helm *helm, enum helm_program program, const char *const *arguments)
{
    struct run *run = xcalloc(1, sizeof(*run));
    add_argument(run, xstrdup(binary_of(helm, program)->path));
    for (; *arguments; arguments++)
        add_argument(run, xstrdup(*arguments));
    return run;
}

static void drop_first(struct helm *helm)
{
    struct run *run = helm->queue;
    helm->queue = run->next;
    for (size_t i = 0; i < run->count; i++)
        free(run->argv[i]);
    free(run->argv);
    free(run->input);
    free(run->blame);
    free(run);
}

static void start_next(struct helm *helm);

static void on_finished(void *context, const struct child_result *result)
{
    struct helm *helm = context;
    helm->queue->done(helm->queue->context, result);
    helm->child = NULL;
    drop_first(helm);
    start_next(helm);
}

static void start_next(struct helm *helm)
{
    if (helm->child || !helm->queue)
        return;
    const struct child_spec spec = {.argv = (const char *const *)helm->queue->argv,
                                    .environment = environment,
                                    .input = helm->queue->input,
                                    .output_max = HELM_OUTPUT_MAX,
                                    .timeout_us = timeout_us,
                                    .limits = &limits};
    BLAME_SCOPE(STEAL(helm->queue->blame));
    helm->child = env_child_start(helm->shared->env, &spec, on_finished, helm);
}

static void enqueue(struct helm *helm, struct run *run, env_child_done *done, void *context)
{
    run->done = done;
    run->blame = blame_copy();
    run->context = context;
    LL_APPEND(helm->queue, run);
    start_next(helm);
}

struct helm *helm_make(struct chart_shared *shared)
{
    struct helm *helm = xcalloc(1, sizeof(*helm));
    helm->shared = shared;
    helm->binaries[HELM_DEFAULT] = (struct binary){.helm = helm, .path = shared->settings.helm};
    if (!shared->settings.is_helm_named)
        helm->binaries[HELM_4] = (struct binary){.helm = helm, .path = "helm4"};
    return helm;
}

void helm_free(struct helm *helm)
{
    env_child_cancel(helm->shared->env, &helm->child);
    while (helm->queue)
        drop_first(helm);
    EACH (binary, helm->binaries, ARRAY_SIZE(helm->binaries)) {
        free(binary->version);
        free(binary->problem);
    }
    free(helm);
}

void helm_run(struct helm *helm, enum helm_program program, const char *const *arguments,
              env_child_done *done, void *context)
{
    enqueue(helm, make_run(helm, program, arguments), done, context);
}

static int cannot_run(const char *problem, struct error **err)
{
    return error_set(err, ERROR_FAILED,
                     "Cannot run Helm: %s. Install helm (3.22, or 4.2 or later) in the controller's PATH, or "
                     "set HELM_BINARY. The slim image has no Helm; use the image that `make image` builds.",
                     problem);
}

int helm_check_started(const struct child_result *result, struct error **err)
{
    return result->problem && strstr(result->problem, "could not be started")
               ? cannot_run(result->problem, err)
               : 0;
}

/* The first line with this beginning, or NULL. */
static const char *find_line(const char *text, const char *prefix)
{
    while (text && !str_starts_with(text, prefix)) {
        text = strchr(text, '\n');
        text = text ? text + 1 : NULL;
    }
    return text;
}

/* When Helm crashes, Go prints the cause and then the stack of each goroutine. Only the cause is reported. */
static char *describe_crash(const char *errors)
{
    const char *line = find_line(errors, "fatal error: ") ?: find_line(errors, "panic: ") ?: errors;
    CLEANUP_FREE char *cause = xstrndup(line, strcspn(line, "\n"));
    return chart_quote(NULL, cause);
}

/* Helm prints log lines before its error, and advice about its own flags after it. Only the error is
 * reported. */
static char *describe_error(const struct child_result *result)
{
    const char *head = find_line(result->errors_head, "Error: "),
               *error = find_line(result->errors, "Error: ");
    const char *start = error ?: result->errors;
    const char *advice = find_line(start, "Use --debug flag");
    CLEANUP_FREE char *text = xstrndup(start, advice ? (size_t)(advice - start) : strlen(start));
    return chart_quote(head ?: (error ? NULL : result->errors_head), text);
}

char *helm_failure(const struct child_result *result)
{
    static const char bounds[] =
        "Helm may use 1 GiB of memory, 30 s of CPU time, 60 s in all and 64 MiB of output";
    if (result->problem)
        return xasprintf("%s (%s)", result->problem, bounds);
    if (result->exit_code == GO_RUNTIME_EXIT) {
        CLEANUP_FREE char *cause = describe_crash(result->errors_head ?: result->errors);
        return xasprintf("Helm crashed: %s (%s)", cause, bounds);
    }
    CLEANUP_FREE char *errors = describe_error(result);
    return errors[0] ? STEAL(errors) : xasprintf("Helm exited with code %d", result->exit_code);
}

static void on_version(void *context, const struct child_result *result)
{
    struct binary *binary = context;
    struct helm *helm = binary->helm;
    binary->asking_version = false;
    binary->retry_us = env_boot_us(helm->shared->env) + CHART_RETRY_SOON_US;
    free(STEAL(binary->problem));
    if (result->exit_code == 0)
        binary->version = chart_quote(NULL, result->output);
    else if (binary == &helm->binaries[HELM_4] && result->problem && strstr(result->problem, "no such file"))
        binary->path = NULL;
    else
        binary->problem = result->problem ? xstrdup(result->problem) : helm_failure(result);
    chart_changed(helm->shared);
}

int helm_poll_version(struct helm *helm, enum helm_program program, const char **ret, struct error **err)
{
    struct binary *binary = binary_of(helm, program);
    if (binary->version) {
        *ret = binary->version;
        return 0;
    }
    if (binary->problem && env_boot_us(helm->shared->env) < binary->retry_us)
        return cannot_run(binary->problem, err);
    if (!binary->asking_version)
        helm_run(helm, program, (const char *[]){"version", "--template", "{{.Version}}", NULL}, on_version,
                 binary);
    binary->asking_version = true;
    return CHART_PENDING;
}

bool helm_is_missing(const struct helm *helm, enum helm_program program)
{
    return !helm->binaries[program].path && !helm->shared->settings.is_helm_named;
}

/* Not semver_parse: a Helm built from source calls itself "v3.22". */
bool helm_can_verify(const char *version)
{
    char *end = NULL;
    long major = strtol(version + (version[0] == 'v'), &end, 10);
    long minor = *end == '.' ? strtol(end + 1, NULL, 10) : 0;
    return major > 4 || (major == 4 && minor >= 2) || (major == 3 && minor >= 22);
}

void helm_template(struct helm *helm, enum helm_program program, const char *archive,
                   const struct chart_request *request, env_child_done *done, void *context)
{
    struct run *run = make_run(helm, program,
                               (const char *[]){"template", request->name, archive, "--namespace",
                                                request->namespace, "--kube-version", request->kube_version,
                                                "--skip-tests", "--values", "-", NULL});
    for (const char *rest = request->api_versions; *rest;) {
        size_t length = strnlen(rest, ARGUMENT_SPLIT);
        length += strcspn(rest + length, ",");
        add_argument(run, xasprintf("--api-versions=%.*s", (int)length, rest));
        rest += length + (rest[length] == ',');
    }
    CLEANUP_FREE char *values = json_print(request->values);
    run->input = kube_json_for_yaml(values, strlen(values));
    enqueue(helm, run, done, context);
}
