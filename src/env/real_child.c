/* SPDX-License-Identifier: Apache-2.0
 *
 * Child processes: a session and process group of their own, bounded in time and in output, killed as a
 * group. See enum child_terminal for the exception. */
#include "env/real.h"

#include "env/blame.h"

#include <linux/close_range.h>
#include <signal.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

extern char **environ;

enum {
    ERRORS_MAX = 4096,
    READ_SIZE = 65536,
};
/* When the child exits, its process group is killed. A process outside that group may still hold the child's
 * pipes, so their end is awaited only this long. */
static const int64_t drain_us = 1000000;
/* A process that SIGKILL does not end (stuck in the kernel) is reported without its exit. */
static const int64_t reap_us = 5000000;

enum { PIPE_IN, PIPE_OUT, PIPE_ERR, PIPE_COUNT };

struct env_child {
    struct real *real;
    uv_process_t process;
    uv_pipe_t pipes[PIPE_COUNT];
    uv_write_t write;
    char *input;
    struct buf output;
    struct buf errors;
    struct buf errors_head;
    size_t errors_seen;
    size_t output_max;
    int64_t timeout_us;
    char *name;
    char *problem;   /* why it was killed or could not be started */
    bool has_handle; /* process is initialized, which uv_spawn does even when it fails */
    enum child_terminal terminal;
    bool spawned;
    bool exited;
    bool closing;
    int exit_code;
    int term_signal;
    unsigned reading; /* pipes that have not ended */
    unsigned handles; /* open handles, the process included */
    struct env_timer *timer;
    env_child_done *done;
    char *blame;
    void *context;
    struct env_child *prev;
    struct env_child *next;
};

static void free_child(struct env_child *child)
{
    buf_done(&child->output);
    buf_done(&child->errors);
    buf_done(&child->errors_head);
    free(child->input);
    free(child->name);
    free(child->blame);
    free(child->problem);
    free(child);
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct env_child *child = handle->data;
    if (--child->handles == 0)
        free_child(child);
}

/* Closes what is open; the memory goes with the last handle. */
static void close_child(struct env_child *child)
{
    if (child->closing)
        return;
    child->closing = true;
    DL_DELETE(child->real->children, child);
    env_timer_cancel(&child->real->env, &child->timer);
    for (int i = 0; i < PIPE_COUNT; i++)
        if (!uv_is_closing((uv_handle_t *)&child->pipes[i]))
            uv_close((uv_handle_t *)&child->pipes[i], on_handle_closed);
    if (child->has_handle && !uv_is_closing((uv_handle_t *)&child->process))
        uv_close((uv_handle_t *)&child->process, on_handle_closed);
}

/* The whole group: what the child started goes with it. */
static void kill_group(const struct env_child *child)
{
    if (child->spawned && child->terminal == CHILD_DETACHED)
        kill(-child->process.pid, SIGKILL);
    else if (child->spawned && !child->exited)
        kill(child->process.pid, SIGKILL);
}

static void on_timer(void *context);

static void stop_because(struct env_child *child, char *problem)
{
    if (child->problem)
        free(problem);
    else
        child->problem = problem;
    env_timer_cancel(&child->real->env, &child->timer);
    child->timer = env_timer_start(&child->real->env, reap_us, on_timer, child);
    kill_group(child);
}

static void report(struct env_child *child)
{
    if (!child->problem && child->term_signal)
        child->problem = xasprintf("%s was terminated by signal %d (%s)", child->name, child->term_signal,
                                   strsignal(child->term_signal));
    struct child_result result = {
        .exit_code = child->problem ? -1 : child->exit_code,
        .output = buf_text(&child->output),
        .output_length = child->output.length,
        .errors = buf_text(&child->errors),
        .errors_head = child->errors_seen > ERRORS_MAX ? buf_text(&child->errors_head) : NULL,
        .problem = child->problem,
    };
    env_child_done *done = child->done;
    child->done = NULL;
    BLAME_SCOPE(STEAL(child->blame));
    done(child->context, &result);
}

/* done is NULL while it is being called, so that a cancel from inside it is harmless. */
static void finish(struct env_child *child)
{
    if (child->done)
        report(child);
    close_child(child);
}

static void finish_when_complete(struct env_child *child)
{
    if (child->exited && child->reading == 0)
        finish(child);
}

static void on_timer(void *context)
{
    struct env_child *child = context;
    child->timer = NULL;
    if (child->exited || !child->spawned) {
        finish(child);
        return;
    }
    if (child->problem) {
        report(child); /* on_child_exit closes it, whenever that comes */
        return;
    }
    stop_because(child, xasprintf("%s did not finish within %.3g s and was killed", child->name,
                                  (double)child->timeout_us / 1e6));
}

static void on_child_exit(uv_process_t *process, int64_t exit_status, int term_signal)
{
    struct env_child *child = process->data;
    child->exited = true;
    child->exit_code = (int)exit_status;
    child->term_signal = term_signal;
    kill_group(child);
    env_timer_cancel(&child->real->env, &child->timer);
    if (!child->done) {
        finish(child); /* cancelled */
        return;
    }
    child->timer = env_timer_start(&child->real->env, drain_us, on_timer, child);
    finish_when_complete(child);
}

static void on_alloc(uv_handle_t *, size_t, uv_buf_t *buf)
{
    *buf = uv_buf_init(xmalloc(READ_SIZE), READ_SIZE);
}

/* Keeps the beginning and the end: that is where programs say what went wrong. */
static void keep_errors(struct env_child *child, const char *bytes, size_t length)
{
    child->errors_seen += length;
    ENSURE(buf_add(&child->errors_head, bytes, MIN(length, ERRORS_MAX - child->errors_head.length)) == 0);
    if (length > ERRORS_MAX) {
        bytes += length - ERRORS_MAX;
        length = ERRORS_MAX;
    }
    if (child->errors.length + length > ERRORS_MAX)
        buf_drop_front(&child->errors, child->errors.length + length - ERRORS_MAX);
    ENSURE(buf_add(&child->errors, bytes, length) == 0);
}

static void keep_output(struct env_child *child, const uv_stream_t *stream, const char *bytes, size_t length)
{
    bool fits;
    if (stream == (const uv_stream_t *)&child->pipes[PIPE_OUT] || child->terminal == CHILD_SHARES_SESSION) {
        fits = buf_add(&child->output, bytes, length) == 0;
    } else {
        keep_errors(child, bytes, length);
        fits = child->errors_seen <= child->output_max;
    }
    if (!fits)
        stop_because(
            child, xasprintf("%s wrote more than %zu bytes and was killed", child->name, child->output_max));
}

static void on_read(uv_stream_t *stream, ssize_t got, const uv_buf_t *buf)
{
    struct env_child *child = stream->data;
    bool wanted = child->done && !child->problem; /* neither cancelled nor given up */
    if (got > 0 && wanted)
        keep_output(child, stream, buf->base, (size_t)got);
    free(buf->base);
    if (got >= 0)
        return;
    uv_read_stop(stream);
    child->reading--;
    finish_when_complete(child);
}

/* A failed write is ignored, because a child need not read all of its input. */
static void on_written(uv_write_t *write, int)
{
    uv_handle_t *pipe = (uv_handle_t *)write->handle;
    if (!uv_is_closing(pipe))
        uv_close(pipe, on_handle_closed);
}

static size_t count(const char *const *list)
{
    size_t length = 0;
    while (list && list[length])
        length++;
    return length;
}

static bool same_name(const char *a, const char *b)
{
    size_t length = strcspn(a, "=");
    return strcspn(b, "=") == length && strncmp(a, b, length) == 0;
}

static bool is_replaced(const char *variable, const char *const *by)
{
    for (; by && *by; by++)
        if (same_name(variable, *by))
            return true;
    return false;
}

/* The child's environment: this process's variables, and `added`, which overrides them. If `added` has a name
 * twice, the last one counts. The caller frees the array, but not its strings. */
static char **merge_environment(const char *const *added)
{
    size_t additions = count(added);
    char **merged = xreallocarray(NULL, additions + count((const char *const *)environ) + 1, sizeof(*merged));
    size_t length = 0;
    for (size_t i = 0; i < additions; i++)
        if (!is_replaced(added[i], added + i + 1))
            merged[length++] = (char *)added[i];
    for (char **ours = environ; ours && *ours; ours++)
        if (!is_replaced(*ours, added))
            merged[length++] = *ours;
    merged[length] = NULL;
    return merged;
}

static bool is_inherited(const struct env_child *child, int fd)
{
    if (child->terminal == CHILD_SHARES_STDIN_AND_STDERR)
        return fd != PIPE_OUT;
    return child->terminal == CHILD_SHARES_STDERR && fd == PIPE_ERR;
}

/* libuv's own "pipes" are sockets, which a script cannot open as /dev/stdin, /dev/stdout or /dev/stderr. */
static int open_pipe(struct env_child *child, int fd, int *ret_child_end)
{
    uv_file ends[2];
    int result = uv_pipe(ends, 0, 0);
    if (result < 0)
        return result;
    *ret_child_end = ends[fd == PIPE_IN ? 0 : 1];
    ENSURE(uv_pipe_open(&child->pipes[fd], ends[fd == PIPE_IN ? 1 : 0]) == 0);
    return 0;
}

static int spawn(struct env_child *child, const char *program, const char *const *argv, char **environment)
{
    uv_stdio_container_t stdio[PIPE_COUNT];
    CLEANUP_CLOSE int input = -1;
    CLEANUP_CLOSE int output = -1;
    CLEANUP_CLOSE int errors = -1;
    int *const child_ends[PIPE_COUNT] = {&input, &output, &errors};
    for (int fd = 0; fd < PIPE_COUNT; fd++) {
        bool inherits = is_inherited(child, fd);
        int result = inherits ? 0 : open_pipe(child, fd, child_ends[fd]);
        if (result < 0)
            return result;
        stdio[fd] =
            (uv_stdio_container_t){.flags = UV_INHERIT_FD, .data.fd = inherits ? fd : *child_ends[fd]};
    }
    uv_process_options_t options = {
        .exit_cb = on_child_exit,
        .file = program,
        .args = (char **)argv,
        .env = environment,
        .flags = child->terminal == CHILD_DETACHED ? UV_PROCESS_DETACHED : 0,
        .stdio_count = PIPE_COUNT,
        .stdio = stdio,
    };
    /* What libraries opened without close-on-exec (sockets to the API server) is not for the child. Kernels
     * before 5.11 do not know the flag; there the child merely inherits them. musl has no close_range(). */
    (void)syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    child->has_handle = true;
    child->handles++;
    return uv_spawn(&child->real->loop, &child->process, &options);
}

/* The path of a program in our PATH, whatever the child's is. NULL: there is none. */
static char *find_program(const char *name)
{
    if (strchr(name, '/'))
        return access(name, X_OK) == 0 ? xstrdup(name) : NULL;
    const char *variable = getenv("PATH");
    CLEANUP_FREE char *directories = xstrdup(variable ? variable : "/usr/local/bin:/usr/bin:/bin");
    for (char *rest = directories; rest;) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", strsep(&rest, ":"), name);
        struct file_status status;
        if (access(path, X_OK) == 0 && real_stat_file(NULL, path, &status, NULL) == 0 && !status.is_directory)
            return STEAL(path);
    }
    return NULL;
}

static int spawn_plain(struct env_child *child, const struct child_spec *spec)
{
    const char *name = spec->argv[0];
    CLEANUP_FREE char *program = strchr(name, '/') ? xstrdup(name) : find_program(name);
    CLEANUP_FREE char **environment = merge_environment(spec->environment);
    return program ? spawn(child, program, spec->argv, environment) : UV_ENOENT;
}

/* libuv has no hook between fork and exec, so two programs set the limits, and each executes the next. */
static int spawn_limited(struct env_child *child, const struct child_spec *spec)
{
    CLEANUP_FREE char *program = find_program(spec->argv[0]);
    CLEANUP_FREE char *setpriv = find_program("setpriv");
    CLEANUP_FREE char *prlimit = find_program("prlimit");
    if (!program)
        return UV_ENOENT;
    if (!setpriv || !prlimit) {
        str_replace(&child->name, setpriv ? "prlimit (from util-linux)" : "setpriv (from util-linux)");
        return UV_ENOENT;
    }
    CLEANUP_FREE char *data = xasprintf("--data=%zu", spec->limits->data_bytes);
    CLEANUP_FREE char *cpu = xasprintf("--cpu=%u", spec->limits->cpu_s);
    const char *const prefix[] = {setpriv, "--pdeathsig=KILL", "--", prlimit, data,
                                  cpu,     "--core=0",         "--", program};
    size_t rest = count(spec->argv); /* the arguments and their NULL */
    CLEANUP_FREE const char **argv = xcalloc(ARRAY_SIZE(prefix) + rest, sizeof(*argv));
    memcpy(argv, prefix, sizeof(prefix));
    memcpy(argv + ARRAY_SIZE(prefix), spec->argv + 1, rest * sizeof(*argv));
    char *empty[] = {NULL};
    return spawn(child, setpriv, argv, spec->environment ? (char **)spec->environment : empty);
}

static void feed(struct env_child *child)
{
    if (!child->input || !child->input[0]) {
        uv_close((uv_handle_t *)&child->pipes[PIPE_IN], on_handle_closed);
        return;
    }
    uv_buf_t buf = uv_buf_init(child->input, (unsigned)strlen(child->input));
    if (uv_write(&child->write, (uv_stream_t *)&child->pipes[PIPE_IN], &buf, 1, on_written) < 0)
        uv_close((uv_handle_t *)&child->pipes[PIPE_IN], on_handle_closed);
}

static struct env_child *make_child(struct real *real, const struct child_spec *spec)
{
    struct env_child *child = xcalloc(1, sizeof(*child));
    child->real = real;
    child->input = xstrdup_or_null(spec->input);
    child->name = xstrdup(spec->argv[0]);
    child->output = BUF_INIT(spec->output_max);
    child->errors = BUF_INIT(ERRORS_MAX);
    child->errors_head = BUF_INIT(ERRORS_MAX);
    child->output_max = spec->output_max;
    child->timeout_us = spec->timeout_us;
    child->terminal = spec->terminal;
    child->process.data = child;
    for (int i = 0; i < PIPE_COUNT; i++) {
        ENSURE(uv_pipe_init(&real->loop, &child->pipes[i], 0) == 0);
        child->pipes[i].data = child;
    }
    child->handles = PIPE_COUNT;
    DL_APPEND(real->children, child);
    return child;
}

struct env_child *real_child_start(struct env *env, const struct child_spec *spec, env_child_done *done,
                                   void *context)
{
    PRE(spec && spec->argv && spec->argv[0] && spec->timeout_us > 0 && spec->output_max > 0 && done);
    struct env_child *child = make_child(real_of(env), spec);
    child->done = done;
    child->blame = blame_copy();
    child->context = context;
    int result = spec->limits ? spawn_limited(child, spec) : spawn_plain(child, spec);
    if (result < 0) {
        child->problem = xasprintf("%s could not be started: %s", child->name, uv_strerror(result));
        child->timer = env_timer_start(env, 0, on_timer, child);
        return child;
    }
    child->spawned = true;
    child->timer = env_timer_start(env, spec->timeout_us, on_timer, child);
    child->reading = is_inherited(child, PIPE_ERR) ? 1 : 2;
    ENSURE(uv_read_start((uv_stream_t *)&child->pipes[PIPE_OUT], on_alloc, on_read) == 0);
    if (!is_inherited(child, PIPE_ERR))
        ENSURE(uv_read_start((uv_stream_t *)&child->pipes[PIPE_ERR], on_alloc, on_read) == 0);
    feed(child);
    return child;
}

void real_child_cancel(struct env_child *child)
{
    if (!child->done)
        return; /* its callback is running: finish() closes it */
    child->done = NULL;
    env_timer_cancel(&child->real->env, &child->timer);
    if (!child->spawned || child->exited) {
        close_child(child);
        return;
    }
    kill_group(child); /* on_child_exit reaps it */
}

void real_children_free(struct real *real)
{
    struct env_child *child;
    struct env_child *next;
    DL_FOREACH_SAFE (real->children, child, next)
        real_child_cancel(child);
}
