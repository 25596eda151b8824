/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/audit_complete.h"

#include "audit/load/filter_values.h"
#include "cmd/audit_cluster.h"
#include "cmd/audit_options.h"
#include "ctl/shared/list_names.h"

#include <ctype.h>

/* The newest operations and steps are searched, so that the shell does not stall. */
enum { RECORDS_MAX = 20000, OFFERS_MAX = 500 };

struct offers {
    struct completions *completions;
    const char *typed;
    const char *kind; /* of what is typed before a slash, or NULL */
    cJSON *words;
    int count;
};

static bool offer_object(struct offers *offers, const char *kind, const char *name)
{
    if (offers->kind && !journal_object_matches(offers->kind, kind))
        return true;
    /* Keep the spelling of the kind, such as sts. */
    CLEANUP_FREE char *word =
        offers->kind ? xasprintf("%.*s/%s", (int)strcspn(offers->typed, "/"), offers->typed, name)
                     : xasprintf("%s/%s", kind, name);
    for (char *at = word; !offers->kind && !isupper((unsigned char)offers->typed[0]) && *at != '/'; at++)
        *at = (char)tolower((unsigned char)*at);
    if (str_starts_with(word, offers->typed) && !json_has_str(offers->words, word)) {
        json_append_str(offers->words, word);
        completions_add(offers->completions, word, NULL);
        offers->count++;
    }
    return offers->count < OFFERS_MAX;
}

static bool offer_owner(void *context, const struct journal_operation_record *operation)
{
    return offer_object(context, operation->object, operation->name);
}

static bool offer_target(void *context, const struct journal_entry *intent)
{
    return offer_object(context, intent->object, intent->name);
}

static void offer_from_journals(const struct options *options, struct offers *offers)
{
    const char *namespace = option_text(options, "namespace");
    struct journal_operation_filter owners = {.namespace = namespace, .limit = RECORDS_MAX};
    struct journal_entry_filter targets = {.kinds = JOURNAL_KIND_BIT(JOURNAL_INTENT),
                                           .namespace = namespace,
                                           .limit = RECORDS_MAX,
                                           .newest_first = true};
    struct audit audit = {0};
    (void)audit_options_open(options, NULL, &audit, NULL);
    EACH (journal, audit.journals, audit.count) {
        (void)journal_read_operations(journal->reader, &owners, offer_owner, offers, NULL);
        if (*offers->typed)
            (void)journal_read_entries(journal->reader, &targets, offer_target, offers, NULL);
    }
    audit_close(&audit);
}

/* Copying a cluster's journals would stall the shell, so this offers the objects that exist now. */
static void offer_from_cluster(const struct options *options, struct offers *offers)
{
    static const enum kube_resource workloads[] = {KUBE_STATEFULSET, KUBE_NEOSET, KUBE_GITLABCORE};
    /* --reconstruct reads only StatefulSets. */
    struct ctl_names_query query = {.options = options,
                                    .defaults_to_all = true,
                                    .resources = workloads,
                                    .count = audit_options_reconstruct(options) ? 1 : ARRAY_SIZE(workloads)};
    enum kube_resource typed;
    if (offers->kind) {
        if (kube_resource_by_name(offers->kind, &typed) < 0)
            return;
        query.resources = &typed;
        query.count = 1;
    }
    CLEANUP_JSON cJSON *names_by_kind = ctl_list_names(&query);
    JSON_EACH (names, names_by_kind)
        JSON_EACH (name, names)
            if (!offer_object(offers, names->string, name->valuestring))
                return;
}

static void complete_object(const struct options *options, const char *word, struct completions *completions)
{
    struct audit_filter typed = {0};
    CLEANUP_FREE char *memory = NULL;
    /* audit_parse_for() rejects "sts/", which has no name yet. Only its kind is needed, so a letter stands in
     * for the name. */
    CLEANUP_FREE char *with_name = xasprintf("%sx", word);
    (void)audit_parse_for(with_name, &typed, &memory, NULL);
    CLEANUP_JSON cJSON *words = json_new_array();
    struct offers offers = {.completions = completions, .typed = word, .kind = typed.object, .words = words};
    if (audit_reads_cluster(options) || audit_options_reconstruct(options))
        offer_from_cluster(options, &offers);
    else
        offer_from_journals(options, &offers);
}

void audit_complete(const struct options *options, const char *option, const char *word,
                    struct completions *completions)
{
    if (option_command_index(options) < 0)
        return;
    const char *command = option_command_name(options), *table = "operations";
    if (str_equal(command, "export"))
        table = option_argument_count(options) > 0 ? option_argument(options, 0) : "entries";
    else if (str_equal(command, "tail"))
        table = "entries";
    else if (str_equal(command, "in-doubt"))
        table = "steps";

    struct word_room room;
    const char *const *words = NULL;
    if (str_equal(option, "for"))
        complete_object(options, word, completions);
    else if (str_equal(option, "operation-kind"))
        words = audit_kinds_of("operations", &room);
    else if (str_equal(option, "kind"))
        words = audit_kinds_of(str_equal(command, "list") ? command : table, &room);
    else if (str_equal(option, "outcome"))
        words = audit_outcomes_of(table, &room);
    for (; words && *words; words++)
        completions_add(completions, *words, NULL);
}
