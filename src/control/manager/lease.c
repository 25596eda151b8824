/* SPDX-License-Identifier: Apache-2.0 */
#include "control/manager/lease.h"

#include "base/time_text.h"
#include "control/gateway/response.h"
#include "journal/history.h"
#include "journal/path.h"
#include "journal/verify.h"
#include "kube/manifest.h"
#include "kube/object.h"

#define LEASE_US (30 * US_PER_S)
/* Do not raise this. During an upgrade, a standby of the last release waits only 55 s after the Lease is
 * deleted, and would take over while a longer Lease was still valid. */
#define LONG_LEASE_US (55 * US_PER_S)
#define RENEW_EVERY_US (5 * US_PER_S)
/* The first renewal comes early to publish the journal's head, which the acquiring write does not carry. */
#define FIRST_RENEWAL_US (100 * US_PER_MS)
/* Under 1 s with jitter. A standby polls because that needs no permission to watch. */
#define POLL_US (750 * US_PER_MS)
/* A candidate with a full journal waits this much longer, so that one with room comes first. */
#define FULL_DELAY_US (5 * US_PER_S)
#define RETRY_US (2 * US_PER_S)
#define REQUEST_TIMEOUT_US (5 * US_PER_S)
/* The HTTP client's timer may fire a little early. */
#define SLOW_REQUEST_US (REQUEST_TIMEOUT_US - 100 * US_PER_MS)
/* A write and the next renewal must both be answered before the renew deadline. */
#define LONG_REQUEST_TIMEOUT_US ((LONG_LEASE_US - HORIZON_US) / 2)
#define GIVE_BACK_TIMEOUT_US (3 * US_PER_S)

/*   LOOKING --free, expired, or our earlier run's----> TAKING --2xx--> HOLDING --renewed every 5 s--+
 *      ^  ^                                               |              |   ^-----------------------+
 *      |  +----------------- anything else ---------------+              |
 *      +---- another holder, no renewal in time, or a handover ----------+
 *
 * LOOKING polls the Lease. LET_GO: released until lease_resume(). GIVING_BACK: released at shutdown. */
enum lease_state { LOOKING, TAKING, HOLDING, LET_GO, GIVING_BACK };

struct lease {
    struct lease_options options;
    enum lease_state state;
    char *identity;
    struct env_timer *timer; /* the next GET or renewal */
    struct env_timer *deadline;
    struct kube_call *reading;
    bool writing;
    int slow_writes;         /* renewals or acquisitions in a row that took the usual timeout or more */
    int64_t asked_boot_us;   /* when the in-flight write began */
    int64_t renewed_boot_us; /* when the newest accepted renewal began */
    int64_t asked_length_us; /* the duration in our newest renewal or acquisition */
    int64_t held_length_us;  /* the shortest duration that a standby can read from renewed_boot_us on */

    /* The Lease as of the last response. */
    char *version;
    char *uid;
    char *holder;
    int64_t transitions;
    int64_t length_us;
    char *head;
    enum journal_head_verdict verdict; /* the result of comparing head with our journal */
    int64_t pending_us;                /* from a valid release annotation, or -1 */
    bool has_vanished;                 /* it was deleted, and another controller may not know yet */
    bool was_renewed;                  /* by its holder, since the response before */
    bool has_waited;
    bool has_warned_of_copy;
    bool holder_is_full;          /* LEASE_FULL_ANNOTATION names this term */
    bool standby_has_offered;     /* LEASE_OFFER_ANNOTATION names this term */
    bool has_handover_annotation; /* either, of any term */
    int64_t seen_boot_us;         /* when its current resourceVersion was first seen */
    int64_t renew_time_us;        /* by its holder's clock, or 0 */
    int64_t taking_epoch;
    int64_t vacancy_us;
    int64_t last_renewal_us;

    env_callback *given_back;
    void *given_back_context;
};

static void look(void *context);
static void renew(void *context);
static void release(struct lease *lease);
static bool leave_after_write(struct lease *lease, const struct kube_answer *answer);

static int64_t now_us(const struct lease *lease)
{
    return env_boot_us(lease->options.env);
}

/* A leader stops sending HORIZON_US before its Lease ends, so that none of its requests can be applied after
 * another replica has acquired the Lease. */
static int64_t renew_deadline_us(int64_t sent_boot_us, int64_t length_us)
{
    return sent_boot_us + length_us - HORIZON_US;
}

static bool is_full(const struct lease *lease)
{
    return journal_health(lease->options.journal) == JOURNAL_FULL;
}

static void report(const struct lease *lease, bool is_trouble, const char *sentence)
{
    if (lease->options.report)
        lease->options.report(lease->options.context, is_trouble, sentence);
}

static void schedule(struct lease *lease, int64_t delay_us, env_callback *what)
{
    env_timer_cancel(lease->options.env, &lease->timer);
    lease->timer = env_timer_start(lease->options.env, delay_us, what, lease);
}

/* Adds up to 25% of jitter, so that replicas do not poll in step. */
static int64_t jittered_us(const struct lease *lease, int64_t delay_us)
{
    uint8_t noise = 0;
    env_random(lease->options.env, &noise, 1);
    return delay_us + delay_us * noise / 1024;
}

/* --- parsing the Lease ---------------------------------------------------------------------------------- */

static const char *head_annotation(const struct lease *lease)
{
    return lease->options.is_recorder ? LEASE_RECORDER_HEAD_ANNOTATION : LEASE_HEAD_ANNOTATION;
}

static int64_t published_pending_us(const struct lease *lease, const cJSON *object)
{
    const char *text = kube_object_annotation(object, LEASE_RELEASED_ANNOTATION);
    CLEANUP_JSON cJSON *note = NULL;
    if (!text || json_parse(text, strlen(text), &note, NULL) < 0 ||
        !str_equal(json_str(note, "uid"), lease->uid) ||
        json_int64_or(note, "epoch", -1) != lease->transitions)
        return -1;
    return MIN(json_int64_or(note, "pending_us", -1), lease->length_us + HORIZON_US);
}

/* Both handover annotations have the term as their value, so that one left from an earlier term has no
 * effect. */
static char *term_text(const struct lease *lease)
{
    return xasprintf("%lld", (long long)lease->transitions);
}

static void take_handover_annotations(struct lease *lease, const cJSON *object)
{
    CLEANUP_FREE char *term = term_text(lease);
    const char *full = kube_object_annotation(object, LEASE_FULL_ANNOTATION);
    const char *offer = kube_object_annotation(object, LEASE_OFFER_ANNOTATION);
    lease->holder_is_full = *lease->holder && str_equal(full, term);
    lease->standby_has_offered = str_equal(offer, term);
    lease->has_handover_annotation = full || offer;
}

static void take_object(struct lease *lease, const cJSON *object)
{
    const char *version = json_str(object, "metadata", "resourceVersion");
    const cJSON *spec = json_get(object, "spec");
    if (!str_equal(version, lease->version))
        lease->seen_boot_us = now_us(lease);
    int64_t earlier_term = lease->transitions, earlier_renewal_us = lease->renew_time_us;
    str_replace(&lease->version, version);
    str_replace(&lease->uid, json_str(object, "metadata", "uid"));
    str_replace(&lease->holder, json_str(spec, "holderIdentity") ?: "");
    str_replace(&lease->head, json_str(object, "metadata", "annotations", head_annotation(lease)));
    lease->transitions = MAX(0, json_int64_or(spec, "leaseTransitions", 0));
    int64_t length_s = json_int64_or(spec, "leaseDurationSeconds", LEASE_US / US_PER_S);
    lease->length_us = MIN(MAX(length_s, 1), 3600) * US_PER_S;
    const char *renew_time = json_str(spec, "renewTime");
    if (!renew_time || time_parse_rfc3339(renew_time, &lease->renew_time_us, NULL) < 0)
        lease->renew_time_us = 0;
    lease->was_renewed = lease->transitions == earlier_term && lease->renew_time_us != earlier_renewal_us;
    lease->pending_us = published_pending_us(lease, object);
    lease->has_vanished = false;
    take_handover_annotations(lease, object);
}

static void note_missing(struct lease *lease)
{
    if (lease->version) {
        lease->has_vanished = !lease_is_ours(lease);
        lease->seen_boot_us = now_us(lease);
    }
    str_replace(&lease->version, NULL);
    str_replace(&lease->uid, NULL);
    str_replace(&lease->holder, "");
    take_handover_annotations(lease, NULL);
}

static bool parse_head(const struct lease *lease, struct journal_head *ret)
{
    return lease->head && journal_head_parse_json(lease->head, ret, NULL) == 0;
}

/* Whether the head in the Lease shows that our journal is a restored backup or a copy. */
static bool journal_is_outdated(const struct lease *lease)
{
    return lease->verdict == JOURNAL_HEAD_WENT_BACK || lease->verdict == JOURNAL_HEAD_FORKED;
}

/* Whether the holder, "<name>_<nonce>", is an earlier run of our journal. That need not be the previous run,
 * which may have died before it acquired the Lease. */
static bool holder_is_our_dead_run(const struct lease *lease)
{
    /* A copy has that run too. But its lock does not show that the run is dead, and it lacks the run's last
     * steps, which may still be applied. */
    if (journal_is_outdated(lease))
        return false;
    const char *separator = strrchr(lease->holder, '_');
    return separator && journal_had_run(lease->options.journal, separator + 1);
}

/* How long the Lease must stay as it is before we acquire it. README.md has the proof. */
static int64_t required_wait_us(const struct lease *lease)
{
    int64_t full_us = MAX(lease->length_us, LEASE_US);
    if (!lease->version)
        return lease->has_vanished ? MAX(full_us, LONG_LEASE_US) : 0;
    if (*lease->holder)
        return str_equal(lease->holder, lease->identity) || holder_is_our_dead_run(lease) ? 0 : full_us;
    if (lease->verdict == JOURNAL_HEAD_GOES_ON)
        return 0;
    if (lease->pending_us >= 0)
        return lease->pending_us;
    return lease->verdict == JOURNAL_HEAD_REPLACED || journal_is_outdated(lease) ? HORIZON_US : 0;
}

/* A candidate with a full journal waits longer than a standby with room would, so that the standby comes
 * first. The standby waits for pending_us even where this process need not, so the delay is added to that
 * too. */
static int64_t wait_us(const struct lease *lease)
{
    int64_t required_us = required_wait_us(lease);
    bool is_ours_already = *lease->holder && required_us == 0;
    if (!is_full(lease) || !lease->version || is_ours_already)
        return required_us;
    return MAX(required_us, lease->pending_us) + FULL_DELAY_US;
}

/* --- writing -------------------------------------------------------------------------------------------- */

static void lose(struct lease *lease, enum lease_state next, const char *why)
{
    bool held = lease->state == HOLDING;
    lease->state = next;
    env_timer_cancel(lease->options.env, &lease->deadline);
    if (held)
        lease->options.lost(lease->options.context, why);
}

static void deadline_passed(void *context)
{
    struct lease *lease = context;
    lease->deadline = NULL;
    lose(lease, LOOKING, "the lease could not be renewed in time");
    if (!lease->writing && !lease->reading)
        schedule(lease, 0, look);
}

static int64_t own_pending_us(const struct lease *lease)
{
    return lease->options.pending_us ? lease->options.pending_us(lease->options.context) : HORIZON_US;
}

/* A standby waits only for the duration in the newest renewal. So that duration must also cover the requests
 * that were sent before, and the Lease stays long while one of them can still be applied. */
static int64_t wanted_length_us(const struct lease *lease)
{
    bool is_slow =
        lease->slow_writes > 0 || (lease->options.is_slow && lease->options.is_slow(lease->options.context));
    return is_slow || own_pending_us(lease) > LEASE_US ? LONG_LEASE_US : LEASE_US;
}

void lease_extend(struct lease *lease)
{
    if (lease->state != HOLDING || lease->writing || lease->reading ||
        wanted_length_us(lease) <= lease->held_length_us)
        return;
    report(lease, true,
           "writes are slow, so a failover takes 55 s for now; look for an unreachable admission webhook");
    schedule(lease, 0, renew);
}

static void start_deadline(struct lease *lease)
{
    struct env *env = lease->options.env;
    int64_t left_us = renew_deadline_us(lease->renewed_boot_us, lease->held_length_us) - now_us(lease);
    env_timer_cancel(env, &lease->deadline);
    lease->deadline = env_timer_start(env, MAX(0, left_us), deadline_passed, lease);
}

static void hold(struct lease *lease)
{
    lease->held_length_us = lease->asked_length_us;
    lease->renewed_boot_us = lease->asked_boot_us;
    start_deadline(lease);
    schedule(lease, lease->slow_writes > 0 ? 0 : RENEW_EVERY_US, renew);
    if (lease->slow_writes > 0 && lease->options.note_slow)
        lease->options.note_slow(lease->options.context);
    lease_extend(lease); /* writes may have become slow during this renewal */
}

/* What the Lease says of the previous leader, or NULL. The acquiring write has left that leader's head in
 * place. The caller frees it. */
static char *epoch_detail(const struct lease *lease)
{
    CLEANUP_JSON cJSON *detail = json_new_object();
    if (lease->last_renewal_us)
        json_add_int64(detail, HISTORY_LAST_RENEWAL_US, lease->last_renewal_us);
    struct journal_head head;
    if (parse_head(lease, &head)) {
        CLEANUP_FREE char *text = journal_head_print(&head);
        json_add_str(detail, HISTORY_LAST_HEAD, text);
    }
    return detail->child ? json_print(detail) : NULL;
}

/* The epoch is journaled before any entry that carries it. */
static void gain(struct lease *lease, enum journal_head_verdict head)
{
    struct journal *journal = lease->options.journal;
    lease->state = HOLDING;
    hold(lease);
    schedule(lease, FIRST_RENEWAL_US, renew);
    journal_set_epoch(journal, lease->taking_epoch);
    CLEANUP_FREE char *detail = epoch_detail(lease);
    journal_append(
        journal, &(struct journal_entry){.kind = JOURNAL_EPOCH, .reason = lease->identity, .detail = detail});
    journal_commit(journal);
    lease->options.gained(lease->options.context, head);
}

/* Reports a failed write. A 409 only means that another replica wrote first, and the next GET reports network
 * errors. */
static void take_refusal(struct lease *lease, const struct kube_answer *answer)
{
    bool by_proxy = answer->outcome == KUBE_NO_ANSWER && answer->http != 0;
    if (by_proxy || (answer->outcome == KUBE_REFUSED && answer->http != 409)) {
        CLEANUP_FREE char *what =
            xasprintf("cannot write the lease %s/%s", lease->options.namespace, lease->options.name);
        CLEANUP_FREE char *sentence = kube_answer_sentence(answer, what);
        report(lease, true, sentence);
    }
}

/* One slow write may be a lost packet. After two, the API server is reachable but its writes are slow. */
static void count_slow_write(struct lease *lease, const struct kube_answer *answer)
{
    bool is_slow = now_us(lease) - lease->asked_boot_us >= SLOW_REQUEST_US;
    lease->slow_writes = is_slow ? lease->slow_writes + 1 : 0;
    bool has_no_response = answer->http == 0;
    if (lease->slow_writes < 2 || (answer->outcome != KUBE_OK && !has_no_response))
        return;
    const struct lease_options *options = &lease->options;
    CLEANUP_FREE char *sentence = xasprintf(
        "cannot write the lease %s/%s within %s. The usual cause is an unreachable admission webhook for all "
        "kinds. Repair it, or add this to the matchExpressions of its namespaceSelector: "
        "{key: kubernetes.io/metadata.name, operator: NotIn, values: [%s]}",
        options->namespace, options->name,
        has_no_response ? "20 s, so this replica cannot lead" : "5 s, so a failover takes over a minute",
        options->namespace);
    report(lease, true, sentence);
}

static void taken(void *context, const struct kube_answer *answer)
{
    struct lease *lease = context;
    lease->writing = false;
    if (leave_after_write(lease, answer))
        return;
    count_slow_write(lease, answer);
    if (lease->state != TAKING) {
        /* lease_let_go() and lease_resume() were called during the write, so read who holds the Lease now. */
        schedule(lease, 0, look);
        return;
    }
    bool is_in_time = now_us(lease) < renew_deadline_us(lease->asked_boot_us, lease->asked_length_us);
    if (is_in_time && answer->outcome == KUBE_OK && cJSON_IsObject(answer->body)) {
        take_object(lease, answer->body);
        gain(lease, lease->verdict);
        return;
    }
    lease->state = LOOKING;
    take_refusal(lease, answer);
    schedule(lease, answer->http == 409 ? 0 : jittered_us(lease, RETRY_US), look);
}

static void renewed(void *context, const struct kube_answer *answer)
{
    struct lease *lease = context;
    lease->writing = false;
    if (leave_after_write(lease, answer))
        return;
    count_slow_write(lease, answer);
    if (answer->outcome == KUBE_OK && cJSON_IsObject(answer->body)) {
        take_object(lease, answer->body);
        /* A term that has lapsed is not extended, even if its timer has not fired yet. */
        if (lease_is_ours(lease)) {
            hold(lease);
            return;
        }
    }
    /* Another client changed the Lease, or the API server did not respond. Read who holds it. */
    take_refusal(lease, answer);
    schedule(lease, answer->http == 409 || answer->http == 404 ? 0 : jittered_us(lease, RETRY_US), look);
}

/* A patch that fails if the Lease has changed since it was read. The caller frees it. */
static cJSON *guarded_patch(const struct lease *lease)
{
    cJSON *body = json_new_object();
    cJSON *metadata = json_add_object(body, "metadata");
    json_add_str(metadata, "uid", lease->uid ?: "");
    json_add_str(metadata, "resourceVersion", lease->version);
    return body;
}

static cJSON *annotations_of(cJSON *body)
{
    return json_ensure_object(json_ensure_object(body, "metadata"), "annotations");
}

static void publish_fullness(const struct lease *lease, cJSON *annotations)
{
    if (is_full(lease)) {
        CLEANUP_FREE char *term = term_text(lease);
        json_add_str(annotations, LEASE_FULL_ANNOTATION, term);
    } else if (lease->has_handover_annotation) {
        json_add_item(annotations, LEASE_FULL_ANNOTATION, cJSON_CreateNull());
        json_add_item(annotations, LEASE_OFFER_ANNOTATION, cJSON_CreateNull());
    }
}

/* The body that acquires or renews the Lease. If the Lease exists, it has the uid and resourceVersion that
 * were read as preconditions. The caller frees it. */
static cJSON *lease_body(const struct lease *lease, bool takes)
{
    char now_text[TIME_TEXT_SIZE];
    time_format_micros(env_wall_us(lease->options.env), now_text);
    const struct lease_options *options = &lease->options;
    cJSON *body =
        lease->version ? guarded_patch(lease) : kube_manifest(KUBE_LEASE, options->namespace, options->name);
    cJSON *annotations = annotations_of(body);
    json_add_str(annotations, options->is_recorder ? LEASE_RECORDER_SCOPE_ANNOTATION : LEASE_SCOPE_ANNOTATION,
                 options->scope ?: "*");
    if (!takes) {
        CLEANUP_FREE char *head = journal_head_text(lease->options.journal);
        json_add_str(annotations, head_annotation(lease), head);
        publish_fullness(lease, annotations);
    }
    cJSON *spec = json_add_object(body, "spec");
    json_add_str(spec, "holderIdentity", lease->identity);
    json_add_int64(spec, "leaseDurationSeconds", lease->asked_length_us / US_PER_S);
    json_add_str(spec, "renewTime", now_text);
    if (takes) {
        json_add_str(spec, "acquireTime", now_text);
        json_add_int64(spec, "leaseTransitions", lease->taking_epoch);
    }
    return body;
}

static void write_lease(struct lease *lease, const cJSON *body, int64_t timeout_us, kube_done *done)
{
    lease->writing = true;
    lease->asked_boot_us = now_us(lease);
    bool exists = lease->version != NULL;
    unjournaled_write(lease->options.unjournaled,
                      &(struct unjournaled_request){.kind = UNJOURNALED_LEASE,
                                                    .method = exists ? "PATCH" : "POST",
                                                    .resource = KUBE_LEASE,
                                                    .namespace = lease->options.namespace,
                                                    .name = exists ? lease->options.name : NULL,
                                                    .content_type = exists ? KUBE_MERGE : KUBE_JSON,
                                                    .body = body,
                                                    .timeout_us = timeout_us},
                      done, lease);
}

/* A longer duration counts only once the API server has accepted it. A shorter one counts from when it is
 * sent, because a standby can read it even if the response is lost. */
static void write_as_holder(struct lease *lease, kube_done *done)
{
    lease->asked_length_us = wanted_length_us(lease);
    if (lease->state == HOLDING && lease->asked_length_us < lease->held_length_us) {
        lease->held_length_us = lease->asked_length_us;
        start_deadline(lease);
    }
    bool may_wait = lease->slow_writes > 0 || (lease->state == HOLDING && lease->held_length_us > LEASE_US);
    CLEANUP_JSON cJSON *body = lease_body(lease, lease->state == TAKING);
    write_lease(lease, body, may_wait ? LONG_REQUEST_TIMEOUT_US : REQUEST_TIMEOUT_US, done);
}

static void take(struct lease *lease)
{
    lease->state = TAKING;
    lease->last_renewal_us = lease->version ? lease->renew_time_us : 0;
    lease->vacancy_us = lease->last_renewal_us ? env_wall_us(lease->options.env) - lease->last_renewal_us : 0;
    lease->taking_epoch = MAX(journal_epoch(lease->options.journal), lease->transitions) + 1;
    write_as_holder(lease, taken);
}

static void renew(void *context)
{
    struct lease *lease = context;
    lease->timer = NULL;
    if (lease->state != HOLDING || lease->writing)
        return;
    if (is_full(lease) && lease->standby_has_offered) {
        lose(lease, LOOKING, "the journal's disk is full, and a standby has room");
        release(lease);
        return;
    }
    write_as_holder(lease, renewed);
}

static void offered(void *context, const struct kube_answer *answer)
{
    struct lease *lease = context;
    lease->writing = false;
    take_refusal(lease, answer);
    if (lease->state == LOOKING)
        schedule(lease, jittered_us(lease, POLL_US), look);
}

/* Tells a leader with a full journal that this standby has room. The patch changes the resourceVersion, so
 * the leader's next renewal fails, and it reads the Lease and sees the offer. */
static void offer_to_take_over(struct lease *lease)
{
    CLEANUP_JSON cJSON *body = guarded_patch(lease);
    CLEANUP_FREE char *term = term_text(lease);
    json_add_str(annotations_of(body), LEASE_OFFER_ANNOTATION, term);
    write_lease(lease, body, REQUEST_TIMEOUT_US, offered);
}

/* --- reading -------------------------------------------------------------------------------------------- */

static void report_holder(const struct lease *lease)
{
    const char *state = *lease->holder   ? "is held by "
                        : is_full(lease) ? "is left to a replica whose journal has room, if there is one"
                        : lease->version ? "was released with requests that may still be applied"
                                         : "was deleted, and its holder may still be writing";
    CLEANUP_FREE char *sentence = xasprintf("waiting: the lease %s/%s %s%s", lease->options.namespace,
                                            lease->options.name, state, lease->holder);
    report(lease, false, sentence);
}

/* After a failover, the Lease keeps our head until the new leader's first renewal. So only a renewal shows
 * which journal the leader writes. */
static void warn_of_copy(struct lease *lease)
{
    struct journal_head head;
    if (!lease->was_renewed || lease->has_warned_of_copy || !parse_head(lease, &head))
        return;
    if (!str_equal(head.journal_id, journal_id(lease->options.journal)))
        return;
    lease->has_warned_of_copy = true;
    report(
        lease, true,
        "the leader's journal has the same id as this replica's, so one is a copy of the other, and reports "
        "cannot read both. Either may have history that the other lacks: save a copy of this replica's "
        "journal, then "
        "give it an empty one (" JOURNAL_MANUAL "#begin-an-empty-journal)");
}

static void take_reading(struct lease *lease)
{
    bool ours = lease->version && strcmp(lease->holder, lease->identity) == 0;
    if (lease->state == HOLDING && ours) {
        schedule(lease, 0, renew);
        return;
    }
    if (lease->state == HOLDING) {
        lose(lease, LOOKING, lease->version ? "another holder took the lease" : "the lease was deleted");
    }
    lease->verdict = journal_check_head(lease->options.journal, lease->head);
    if (lease->verdict == JOURNAL_HEAD_REPLACED && lease->options.other_journal)
        lease->options.other_journal(lease->options.context);
    int64_t left_us = lease->seen_boot_us + wait_us(lease) - now_us(lease);
    if (left_us <= 0) {
        take(lease);
        return;
    }
    lease->has_waited = true;
    if (*lease->holder && !ours)
        warn_of_copy(lease);
    report_holder(lease);
    if (lease->holder_is_full && !lease->standby_has_offered &&
        journal_health(lease->options.journal) == JOURNAL_WELL) {
        offer_to_take_over(lease);
        return;
    }
    int64_t poll_us = jittered_us(lease, POLL_US);
    schedule(lease, MIN(left_us, poll_us), look);
}

static void read_done(void *context, const struct kube_answer *answer)
{
    struct lease *lease = context;
    lease->reading = NULL;
    if (lease->state != LOOKING && lease->state != HOLDING)
        return;
    struct response_target target = {
        .resource = KUBE_LEASE, .namespace = lease->options.namespace, .name = lease->options.name};
    /* Only a controller writes these annotations. A recorder must not hold a controller's Lease, or no
     * controller could lead. */
    if (lease->options.is_recorder && (kube_object_annotation(answer->body, LEASE_HEAD_ANNOTATION) ||
                                       kube_object_annotation(answer->body, LEASE_SCOPE_ANNOTATION))) {
        lose(lease, LET_GO, "a controller took the lease");
        lease->options.refused(lease->options.context);
    } else if (answer->outcome == KUBE_OK && response_is_target(answer->body, &target)) {
        take_object(lease, answer->body);
        take_reading(lease);
    } else if (answer->http == 404 && str_equal(answer->reason, "NotFound")) {
        note_missing(lease);
        take_reading(lease);
    } else {
        CLEANUP_FREE char *what =
            xasprintf("cannot read the lease %s/%s", lease->options.namespace, lease->options.name);
        CLEANUP_FREE char *foreign =
            answer->outcome == KUBE_OK ? response_foreign_sentence(answer, &target) : NULL;
        CLEANUP_FREE char *sentence =
            foreign ? xasprintf("%s: %s", what, foreign) : kube_answer_sentence(answer, what);
        report(lease, true, sentence);
        schedule(lease, jittered_us(lease, RETRY_US), look);
    }
}

static void look(void *context)
{
    struct lease *lease = context;
    lease->timer = NULL;
    if ((lease->state != LOOKING && lease->state != HOLDING) || lease->reading || lease->writing)
        return;
    CLEANUP_FREE char *path = kube_path(KUBE_LEASE, lease->options.namespace, lease->options.name, NULL);
    lease->reading =
        kube_get_in_pool(lease->options.client, HTTP_POOL_LEASE, path, REQUEST_TIMEOUT_US, read_done, lease);
}

/* --- start and stop ------------------------------------------------------------------------------------- */

struct lease *lease_start(const struct lease_options *options)
{
    PRE(options->gained && options->lost && options->namespace && options->name && options->identity);
    struct lease *lease = xcalloc(1, sizeof(*lease));
    lease->options = *options;
    lease->identity = xasprintf("%s_%s", options->identity, journal_nonce(options->journal));
    lease->holder = xstrdup("");
    schedule(lease, 0, look);
    return lease;
}

void lease_free(struct lease *lease)
{
    if (!lease)
        return;
    env_timer_cancel(lease->options.env, &lease->timer);
    env_timer_cancel(lease->options.env, &lease->deadline);
    if (lease->reading)
        kube_call_cancel(lease->options.client, &lease->reading);
    free(lease->identity);
    free(lease->version);
    free(lease->uid);
    free(lease->holder);
    free(lease->head);
    free(lease);
}

bool lease_is_ours(const struct lease *lease)
{
    return lease->state == HOLDING &&
           now_us(lease) < renew_deadline_us(lease->renewed_boot_us, lease->held_length_us);
}

int64_t lease_vacancy_us(const struct lease *lease)
{
    return lease->vacancy_us;
}

int64_t lease_last_renewal_us(const struct lease *lease)
{
    return lease->last_renewal_us;
}

int64_t lease_left_us(const struct lease *lease)
{
    return lease_is_ours(lease) ? lease->renewed_boot_us + lease->held_length_us - now_us(lease) : 0;
}

bool lease_has_waited(const struct lease *lease)
{
    return lease->has_waited;
}

static char *release_note(const struct lease *lease)
{
    CLEANUP_JSON cJSON *note = json_new_object();
    json_add_str(note, "uid", lease->uid ?: "");
    json_add_int64(note, "epoch", lease->transitions);
    json_add_int64(note, "pending_us", own_pending_us(lease));
    return json_print(note);
}

static cJSON *release_body(const struct lease *lease)
{
    cJSON *body = guarded_patch(lease);
    CLEANUP_FREE char *head = journal_head_text(lease->options.journal);
    CLEANUP_FREE char *note = release_note(lease);
    cJSON *annotations = annotations_of(body);
    json_add_str(annotations, head_annotation(lease), head);
    json_add_str(annotations, LEASE_RELEASED_ANNOTATION, note);
    json_add_str(json_add_object(body, "spec"), "holderIdentity", "");
    return body;
}

static void tell_given_back(void *context)
{
    struct lease *lease = context;
    lease->deadline = NULL;
    env_callback *given_back = STEAL(lease->given_back);
    if (given_back)
        given_back(lease->given_back_context);
}

static void released(void *context, const struct kube_answer *answer)
{
    struct lease *lease = context;
    lease->writing = false;
    if (answer->outcome == KUBE_OK && cJSON_IsObject(answer->body))
        take_object(lease, answer->body);
    if (lease->state == LOOKING)
        schedule(lease, 0, look); /* lease_resume() was called during the write */
    if (lease->state != GIVING_BACK)
        return;
    env_timer_cancel(lease->options.env, &lease->deadline);
    tell_given_back(lease);
}

static void release(struct lease *lease)
{
    CLEANUP_JSON cJSON *body = release_body(lease);
    write_lease(lease, body, GIVE_BACK_TIMEOUT_US, released);
}

/* Releases the Lease if that was requested while a renewal or acquisition was in flight. Returns whether it
 * was requested. */
static bool leave_after_write(struct lease *lease, const struct kube_answer *answer)
{
    if (lease->state != LET_GO && lease->state != GIVING_BACK)
        return false;
    if (answer->outcome == KUBE_OK && cJSON_IsObject(answer->body)) {
        take_object(lease, answer->body);
        release(lease);
    }
    return true;
}

void lease_let_go(struct lease *lease, const char *why)
{
    if (lease->state == LET_GO || lease->state == GIVING_BACK)
        return;
    bool held = lease->state == HOLDING;
    lose(lease, LET_GO, why);
    env_timer_cancel(lease->options.env, &lease->timer);
    if (held && !lease->writing)
        release(lease);
}

void lease_resume(struct lease *lease)
{
    if (lease->state != LET_GO)
        return;
    lease->state = LOOKING;
    schedule(lease, lease->writing ? RETRY_US : 0, look);
}

void lease_give_back(struct lease *lease, env_callback *done, void *context)
{
    PRE(lease->state != GIVING_BACK);
    bool held = lease->state == HOLDING;
    struct env *env = lease->options.env;
    lease->state = GIVING_BACK;
    lease->given_back = done;
    lease->given_back_context = context;
    env_timer_cancel(env, &lease->timer);
    env_timer_cancel(env, &lease->deadline);
    bool waits = held || lease->writing;
    lease->deadline = env_timer_start(env, waits ? GIVE_BACK_TIMEOUT_US : 0, tell_given_back, lease);
    if (held && !lease->writing)
        release(lease);
}
