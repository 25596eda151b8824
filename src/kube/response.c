/* SPDX-License-Identifier: Apache-2.0 */
#include "kube/response.h"

#include "base/time_text.h"
#include "base/utf8.h"
#include "kube/object.h"

#include <ctype.h>
#include <stdio.h>

enum { LINE_SIZE = 513 };

/* The error code for an HTTP status. reason is a metav1.StatusReason. */
static enum error_code code_of_status(int http, const char *reason)
{
    if (http == 409)
        return strcmp(reason, "AlreadyExists") == 0 ? ERROR_EXISTS : ERROR_CONFLICT;
    switch (http) {
    case 400:
    case 422:
        return ERROR_INVALID;
    case 401:
        return ERROR_UNAUTHORIZED;
    case 403:
        return ERROR_FORBIDDEN;
    case 404:
        return ERROR_NOT_FOUND;
    case 405:
    case 406:
    case 415:
        return ERROR_UNSUPPORTED;
    case 408:
    case 504:
        return ERROR_TIMED_OUT;
    case 410:
        return ERROR_GONE;
    case 413:
        return ERROR_TOO_LARGE;
    case 429:
        return ERROR_REFUSED;
    case 502:
    case 503:
        return ERROR_UNREACHABLE;
    default:
        return http < 400 ? ERROR_REFUSED : ERROR_FAILED;
    }
}

/* C1 controls (U+0080 to U+009F) are two bytes; terminals obey them too. */
static bool is_control(const unsigned char *at, size_t sequence)
{
    if (sequence == 1)
        return at[0] < 0x20 || at[0] == 0x7F;
    return sequence == 2 && at[0] == 0xC2 && at[1] < 0xA0;
}

void kube_first_line(const char *text, char *line, size_t size)
{
    PRE(text && size > 0);
    size_t end = strcspn(text, "\r\n");
    size_t length = 0;
    size_t sequence;
    for (size_t at = 0; at < end; at += MAX(sequence, 1)) {
        sequence = utf8_sequence_length(text + at, end - at);
        if (length + MAX(sequence, 1) > size - 1)
            break;
        if (sequence == 0 || is_control((const unsigned char *)text + at, sequence)) {
            line[length++] = sequence ? ' ' : '?';
        } else {
            memcpy(line + length, text + at, sequence);
            length += sequence;
        }
    }
    line[length] = '\0';
}

/* Whether the message's first line may be stored: only if the server builds it from names, verbs and fields.
 * Validation and decoding errors (422, 400, a 500 without a reason) quote values even in their first line:
 * 'Pod "x" is invalid: spec.containers[0].env[0].value: Invalid value: "hunter2"'. */
static bool message_is_safe(const char *reason)
{
    return IS_ONE_OF(reason, "NotFound", "AlreadyExists", "Conflict", "Forbidden", "Unauthorized", "Expired",
                     "Gone", "TooManyRequests", "Timeout", "ServerTimeout", "ServiceUnavailable",
                     "InternalError", "MethodNotAllowed", "NotAcceptable", "UnsupportedMediaType",
                     "RequestEntityTooLarge");
}

/* An admission webhook can put any text in a reason. Returns "" unless the API defines it. */
static const char *known_reason(const char *reason)
{
    return IS_ONE_OF(reason, "BadRequest", "Invalid", "StorageReadError") || message_is_safe(reason) ? reason
                                                                                                     : "";
}

static void add_causes(const struct kube_answer *answer, struct buf *summary)
{
    for (size_t i = 0; i < answer->cause_count; i++) {
        char field[LINE_SIZE];
        char reason[LINE_SIZE];
        kube_first_line(answer->causes[i].field, field, sizeof(field));
        kube_first_line(answer->causes[i].reason, reason, sizeof(reason));
        if (!*field && !*reason)
            continue;
        buf_addf(summary, "%s%s%s%s%s", i ? ", " : ": ", field, *field && *reason ? " (" : "", reason,
                 *field && *reason ? ")" : "");
    }
}

/* For a request that the server could not decode, adds the end of the message, which names fields but no
 * values. */
static void add_undecoded(const char *message, struct buf *summary)
{
    static const char strict[] = "strict decoding error: ", into[] = " into ";
    char line[LINE_SIZE];
    const char *unknown = strstr(message, strict);
    const char *mistyped = strstr(message, "json: cannot unmarshal ");
    mistyped = mistyped ? strstr(mistyped, into) : NULL;
    if (!unknown && !mistyped)
        return;
    kube_first_line(unknown ? unknown + strlen(strict) : mistyped + strlen(into), line, sizeof(line));
    buf_addf(summary, ": %s%s", unknown ? "" : "a value of the wrong type for ", line);
}

/* For an apply that does not fit the schema, adds the first field path. The text after it may quote the
 * value. */
static void add_mistyped_path(const char *message, struct buf *summary)
{
    const char *path =
        str_starts_with(message, "failed to create typed patch object") ? strstr(message, " .") : NULL;
    if (path)
        buf_addf(summary, ": unknown field, duplicate entry or wrong type at %.*s",
                 (int)strcspn(path + 1, ": \n"), path + 1);
}

/* Names the webhook or policy that denied a request, and returns false if none did. Their own message can
 * quote the object, so it is kept only for the policies in deploy/. */
static bool add_denier(const char *message, struct buf *summary)
{
    static const char webhook[] = "admission webhook \"", policy[] = "ValidatingAdmissionPolicy '",
                      denied[] = " denied request: ";
    const char *webhook_name = strstr(message, webhook), *policy_name = strstr(message, policy);
    if (webhook_name) {
        webhook_name += strlen(webhook);
        buf_addf(summary, ": denied by admission webhook %.*s", (int)strcspn(webhook_name, "\" "),
                 webhook_name);
    } else if (policy_name) {
        policy_name += strlen(policy);
        int length = (int)strcspn(policy_name, "' ");
        const char *denial = strstr(policy_name, denied);
        if (denial && str_starts_with(policy_name, "neoset-gitlabcore-"))
            buf_addf(summary, ": %s%.*s'%s", policy, length, policy_name, denial);
        else
            buf_addf(summary, ": denied by ValidatingAdmissionPolicy %.*s", length, policy_name);
    }
    return webhook_name || policy_name;
}

bool kube_is_admission_denial(const char *text)
{
    return strstr(text, " denied request") || strstr(text, " denied the request") ||
           strstr(text, ": denied by ");
}

const char *kube_denial_message(const char *text)
{
    static const char webhook[] = "\" denied the request: ", policy[] = "' denied request: ";
    const char *of_webhook = strstr(text, webhook), *of_policy = strstr(text, policy);
    return of_webhook ? of_webhook + strlen(webhook) : of_policy ? of_policy + strlen(policy) : NULL;
}

bool kube_is_webhook_failure(const struct kube_answer *answer)
{
    return answer->http == 500 && strstr(answer->message, "failed calling webhook \"");
}

bool kube_lacks_permission(const struct kube_answer *answer)
{
    return answer->http == 403 && strstr(answer->message, " is forbidden: User \"") &&
           !kube_is_admission_denial(answer->message);
}

/* Cuts the line where the API server starts to quote a mutating admission policy, or the response of a
 * webhook that failed. A connection error is kept. */
static void cut_quote(char *line)
{
    static const char webhook[] = "failed calling webhook \"", policy[] = " denied request",
                      unreachable[] = "\": failed to call webhook: Post \"";
    char *name = strstr(line, webhook), *denial = strstr(line, policy);
    char *name_end = name ? strchr(name + strlen(webhook), '"') : NULL;
    if (denial)
        denial[strlen(policy)] = '\0';
    if (name_end && !str_starts_with(name_end, unreachable))
        name_end[1] = '\0';
}

/* Adds the causes of a Status, and as much of its message as is safe to store. */
static void add_explanation(const struct kube_answer *answer, struct buf *summary)
{
    char line[LINE_SIZE];
    add_causes(answer, summary);
    kube_first_line(answer->message, line, sizeof(line));
    cut_quote(line);
    if (message_is_safe(answer->reason) && *line)
        buf_addf(summary, ": %s", line);
    else if (strstr(answer->message, "quantities must match") ||
             strstr(answer->message, "unable to parse quantity"))
        buf_add_text(summary, ": a quantity is invalid; use a form such as 60Gi or 500m");
    else if (answer->http == 400)
        add_undecoded(answer->message, summary);
    else if (answer->http == 500)
        add_mistyped_path(answer->message, summary);
}

/* Builds the summary, truncated to fit: "409 Conflict: metadata.uid (FieldValueInvalid): first line". */
static void summarise(struct kube_answer *answer)
{
    CLEANUP_BUF struct buf summary = BUF_INIT(64 * 1024);
    char line[LINE_SIZE];
    if (answer->http >= 300) {
        buf_addf(&summary, "%d%s%s", answer->http, *answer->reason ? " " : "", answer->reason);
        if (!add_denier(answer->message, &summary))
            add_explanation(answer, &summary);
    } else if (answer->outcome != KUBE_OK) {
        kube_first_line(answer->message, line, sizeof(line));
        buf_addf(&summary, "%s: %s", answer->outcome == KUBE_NOT_SENT ? "not sent" : "no response", line);
    } else {
        kube_first_line(answer->message, line, sizeof(line));
        buf_addf(&summary, "%d%s%s", answer->http, answer->body_cut ? ", but its body was truncated: " : "",
                 line);
    }
    kube_first_line(buf_text(&summary), answer->summary, sizeof(answer->summary));
}

static void take_causes(const cJSON *status, struct kube_answer *answer)
{
    JSON_EACH (cause, json_get(status, "details", "causes")) {
        if (answer->cause_count == KUBE_CAUSES_MAX)
            break;
        answer->causes[answer->cause_count++] =
            (struct kube_cause){.reason = xstrdup(json_str(cause, "reason") ?: ""),
                                .field = xstrdup(json_str(cause, "field") ?: "")};
    }
}

static bool is_status(const cJSON *tree)
{
    return str_equal(json_str(tree, "kind"), "Status");
}

/* Reads the reason, message, causes and retryAfterSeconds of a Status. */
static void take_status(const cJSON *status, struct kube_answer *answer)
{
    answer->reason = known_reason(json_str(status, "reason"));
    answer->message = json_str(status, "message") ?: "";
    take_causes(status, answer);
    int64_t seconds = json_int64_or(json_get(status, "details"), "retryAfterSeconds", 0);
    if (answer->retry_after_us < 0 && seconds > 0)
        answer->retry_after_us = MIN(seconds, 86400) * US_PER_S;
}

/* --- responses that are not from an API server --- */

#define CHECK_SERVER "check `server` in the kubeconfig"

const char *kube_stranger_of_body(const char *bytes, size_t length)
{
    size_t at = 0;
    while (at < length && isspace((unsigned char)bytes[at]))
        at++;
    if (at == length || bytes[at] != '<')
        return NULL;
    return "the response is a web page: the address is not an API server, or a proxy or login page is in "
           "front of it; " CHECK_SERVER;
}

/* Recognizes how Go (kube-apiserver), nginx and Apache respond to plain HTTP on a TLS port. */
static bool is_wrong_protocol(const struct http_answer *http)
{
    static const char *const words[] = {"HTTP request to an HTTPS server",
                                        "HTTP request was sent to HTTPS port",
                                        "plain HTTP to an SSL-enabled server port"};
    for (size_t i = 0; http->status == 400 && http->body && i < ARRAY_SIZE(words); i++)
        if (memmem(http->body, http->body_length, words[i], strlen(words[i])))
            return true;
    return false;
}

static const char *stranger_of_refusal(const struct http_answer *http)
{
    if (is_wrong_protocol(http))
        return "the server expects TLS: use https:// instead of http:// for `server` in the kubeconfig";
    if (http->status >= 300 && http->status < 400)
        return "the response is a redirect, which is not followed: the address is not an API server, or a "
               "proxy or login page is in front of it; " CHECK_SERVER;
    return http->body ? kube_stranger_of_body(http->body, http->body_length) : NULL;
}

static void start(struct kube_decoded *ret)
{
    *ret = (struct kube_decoded){
        .answer = {.reason = "", .message = "", .retry_after_us = -1},
    };
}

static void take_text(struct kube_decoded *ret, char *text)
{
    ret->text = text;
    ret->answer.message = text;
}

void kube_decode_none(enum kube_outcome outcome, enum error_code code, const char *sentence,
                      struct kube_decoded *ret)
{
    PRE(outcome == KUBE_NO_ANSWER || outcome == KUBE_NOT_SENT);
    start(ret);
    ret->answer.outcome = outcome;
    ret->answer.code = code == ERROR_NONE ? ERROR_FAILED : code;
    take_text(ret, xstrdup(sentence));
    summarise(&ret->answer);
}

/* Explains a 2xx body that cannot be parsed. Returns NULL if it begins with "{", which counts as a corrupt
 * response from the API server. */
static const char *stranger_of_success(const struct http_answer *http)
{
    const char *page = kube_stranger_of_body(http->body, http->body_length);
    if (page || (http->body_length > 0 && http->body[0] == '{'))
        return page;
    return "the response is not JSON, so the address is probably not an API server; " CHECK_SERVER;
}

/* Most writers do not need managedFields in the response. A reader may. */
static int parse_body(const struct http_answer *http, enum kube_decode_mode mode, cJSON **ret_tree,
                      struct error **problem)
{
    return mode == KUBE_DECODE_WRITE
               ? kube_object_parse_unmanaged(http->body, http->body_length, 1, ret_tree, problem)
               : kube_object_parse(http->body, http->body_length, ret_tree, problem);
}

static void decode_success(const struct http_answer *http, enum kube_decode_mode mode,
                           struct kube_decoded *ret)
{
    struct kube_answer *answer = &ret->answer;
    answer->outcome = KUBE_OK;
    answer->body_cut = !http->body_whole;
    if (http->body_whole && mode != KUBE_DECODE_STREAM) {
        CLEANUP_ERROR struct error *problem = NULL;
        if (parse_body(http, mode, &ret->tree, &problem) < 0) {
            answer->body_cut = true;
            answer->stranger = stranger_of_success(http);
            take_text(ret, xasprintf("the response is %s", error_text(problem)));
        }
        answer->body = ret->tree;
    } else if (!http->body_whole && (mode == KUBE_DECODE_WRITE || mode == KUBE_DECODE_ASK) && http->body) {
        answer->stranger = kube_stranger_of_body(http->body, http->body_length);
    }
    if (!answer->body_cut)
        return;
    answer->code = http->code == ERROR_NONE ? ERROR_CORRUPT : http->code;
    if (!ret->text)
        take_text(ret, xstrdup(http->problem ?: "the response was truncated"));
    if (mode == KUBE_DECODE_READ)
        answer->outcome = KUBE_NO_ANSWER;
}

static void decode_refusal(const struct http_answer *http, struct kube_decoded *ret)
{
    struct kube_answer *answer = &ret->answer;
    answer->outcome = KUBE_REFUSED;
    if (http->body_whole && http->body_length &&
        kube_object_parse(http->body, http->body_length, &ret->tree, NULL) == 0)
        answer->body = ret->tree;
    if (is_status(ret->tree)) {
        take_status(ret->tree, answer);
    } else if (http->body) {
        /* A proxy's page, or "404 page not found". */
        char line[LINE_SIZE];
        kube_first_line(http->body, line, sizeof(line));
        take_text(ret, xstrdup(line));
    }
    if (!is_status(ret->tree))
        answer->stranger = stranger_of_refusal(http);
    answer->code = code_of_status(http->status, answer->reason);
}

void kube_decode(const struct http_answer *http, enum kube_decode_mode mode, struct kube_decoded *ret)
{
    PRE(http && ret);
    if (http->outcome != HTTP_ANSWERED) {
        enum kube_outcome outcome = http->outcome == HTTP_NOT_SENT ? KUBE_NOT_SENT : KUBE_NO_ANSWER;
        kube_decode_none(outcome, http->code, http->problem ?: "no response", ret);
        return;
    }
    start(ret);
    ret->answer.http = http->status;
    ret->answer.retry_after_us = http->retry_after_us;
    ret->answer.audit_id = http->audit_id;
    ret->answer.etag = http->etag;
    if (http->status >= 200 && http->status <= 299)
        decode_success(http, mode, ret);
    else
        decode_refusal(http, ret);
    summarise(&ret->answer);
}

void kube_decode_status(cJSON *status, struct kube_decoded *ret)
{
    start(ret);
    ret->tree = status;
    ret->answer.outcome = KUBE_REFUSED;
    ret->answer.body = status;
    take_status(status, &ret->answer);
    int64_t http = json_int64_or(status, "code", 500);
    ret->answer.http = http >= 300 && http <= 599 ? (int)http : 500;
    ret->answer.code = code_of_status(ret->answer.http, ret->answer.reason);
    summarise(&ret->answer);
}

void kube_decoded_add_note(struct kube_decoded *decoded, const char *note)
{
    char *longer = xasprintf("%s (%s)", decoded->answer.message, note);
    free(decoded->text);
    take_text(decoded, longer);
    summarise(&decoded->answer);
}

void kube_decoded_done(struct kube_decoded *decoded)
{
    EACH (cause, decoded->answer.causes, decoded->answer.cause_count) {
        free(cause->reason);
        free(cause->field);
    }
    json_delete(decoded->tree);
    free(decoded->text);
    *decoded = (struct kube_decoded){0};
}

bool kube_answer_has_cause_field(const struct kube_answer *answer, const char *field)
{
    return ANY(cause, answer->causes, answer->cause_count, strcmp(cause->field, field) == 0);
}

bool kube_answer_is_unreadable(const struct kube_answer *answer)
{
    if (answer->http != 500 || !is_status(answer->body) || *answer->reason)
        return false;
    return str_starts_with(answer->message, "failed to ") ||
           str_starts_with(answer->message, "resourceVersion should not be set ");
}

/* A 404 that names no object means that the server does not serve the resource. */
static bool is_missing_collection(const struct kube_answer *answer)
{
    const char *name = json_str(answer->body, "details", "name");
    return answer->http == 404 && !(name && *name);
}

bool kube_answer_is_absent(const struct kube_answer *answer)
{
    return answer->http == 404 && !answer->stranger && !is_missing_collection(answer);
}

/* The remedy for a common error, or "". The transport's messages already have one for network and certificate
 * errors. */
static const char *advice(const struct kube_answer *answer)
{
    PRE(!answer->stranger);
    if (answer->http == 401)
        return "; the token or certificate is wrong or has expired: log in again, or renew it";
    if (answer->http == 403 && !kube_is_admission_denial(answer->message))
        return "; grant this user the RBAC permission, or use another context (check with kubectl auth "
               "can-i)";
    if (is_missing_collection(answer))
        return "; the server does not have this resource: is its CRD installed? (neoset's Helm chart "
               "installs that of NeoSets)";
    if (answer->http == 429)
        return "; the server is overloaded: try again";
    return "";
}

char *kube_answer_words(const struct kube_answer *answer)
{
    PRE(answer);
    const char *message = *answer->message ? answer->message : answer->summary;
    struct buf words = BUF_INIT(2 * strlen(message) + 1);
    for (const char *at = message; *at; at++) {
        bool is_item = str_starts_with(at, "\n- ");
        if (*at != '\n')
            buf_add_char(&words, *at);
        else if (is_item)
            buf_add_text(&words, at > message && at[-1] == ':' ? " " : ", ");
        else
            buf_add_text(&words, "; ");
        at += is_item ? 2 : 0;
    }
    return buf_take(&words);
}

char *kube_answer_sentence(const struct kube_answer *answer, const char *what)
{
    PRE(answer && what);
    if (answer->stranger && answer->http >= 300)
        return xasprintf("%s: %d: %s", what, answer->http, answer->stranger);
    if (answer->stranger)
        return xasprintf("%s: %s", what, answer->stranger);
    return xasprintf("%s: %s%s", what, answer->summary, advice(answer));
}

int64_t kube_backoff_us(struct env *env, unsigned attempt, int64_t retry_after_us)
{
    enum { FIRST_MS = 250, LAST_MS = 30000 };
    int64_t ceiling_us = LAST_MS * US_PER_MS;
    if (attempt < 7) /* 0.25 s * 2^7 = 32 s */
        ceiling_us = ((int64_t)FIRST_MS << attempt) * US_PER_MS;
    uint64_t random;
    env_random(env, &random, sizeof(random));
    int64_t wait_us = (int64_t)(random % (uint64_t)(ceiling_us + 1));
    return MAX(wait_us, MIN(retry_after_us, KUBE_ASKED_MAX_US));
}
