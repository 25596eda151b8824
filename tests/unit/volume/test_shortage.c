/* SPDX-License-Identifier: Apache-2.0
 *
 * Which ResourceQuotas stop the expansion of a PVC of class fast from 1Gi to 3Gi. */
#include "volume/decide/quota.h"

#include "row_object.h"

#define STATUS(name, hard, used) "status: {hard: {" name ": " hard "}, used: {" name ": " used "}}"
#define TOTAL(hard, used) STATUS("requests.storage", hard, used)
#define OF_CLASS(class) STATUS(class ".storageclass.storage.k8s.io/requests.storage", "2Gi", "1Gi")
#define SELECTS(operator, values)                                                                            \
    TOTAL("2Gi", "1Gi")                                                                                      \
    ", spec: {scopeSelector: {matchExpressions: [{scopeName: VolumeAttributesClass, operator: " operator     \
    ", values: [" values "]}]}}"
#define SCOPE(name) TOTAL("2Gi", "1Gi") ", spec: {scopes: [" name "]}"

static bool is_short(const char *quota, const char *class, const char *attributes, const char *to)
{
    CLEANUP_JSON cJSON *quotas = json_new_array();
    json_append_item(quotas, row_object("{metadata: {name: disk}}", quota));
    CLEANUP_VOLUME_DECISION struct volume_decision decision = {0};
    struct volume_item *claim = volume_items_add(&decision.claims, "data-db-0");
    claim->class = xstrdup_or_null(class);
    claim->attributes = xstrdup_or_null(attributes);
    assert_int_equal(quantity_parse("1Gi", 3, &claim->from_size, NULL), 0);
    assert_int_equal(quantity_parse(to, strlen(to), &claim->to_size, NULL), 0);
    CLEANUP_FREE char *shortage = quota_shortage(quotas, &decision.claims);
    return shortage != NULL;
}

static void a_quota_counts_the_pvcs_that_it_selects(void **state)
{
    (void)state;
    static const struct {
        const char *quota, *attributes;
        bool is_short;
    } rows[] = {
        {TOTAL("2Gi", "1Gi"), NULL, true},
        {TOTAL("3Gi", "1Gi"), NULL, false},
        {TOTAL("2Gi", "5Gi"), NULL, true},
        {TOTAL("2Gi", "null"), NULL, false},
        {TOTAL("much", "1Gi"), NULL, false},
        {TOTAL("-2Gi", "1Gi"), NULL, false},
        {TOTAL("2Gi", "-1Gi"), NULL, false},
        {TOTAL("2Gi", "1Gi") ", metadata: {name: null}", NULL, false},
        {STATUS("requests.memory", "2Gi", "1Gi"), NULL, false},
        {OF_CLASS("fast"), NULL, true},
        {OF_CLASS("slow"), NULL, false},
        {OF_CLASS("fas"), NULL, false},
        {SCOPE("VolumeAttributesClass"), "gold", true},
        {SCOPE("VolumeAttributesClass"), NULL, false},
        {SCOPE("BestEffort"), "gold", false},
        {SELECTS("In", "gold"), "iron gold", true},
        {SELECTS("In", "gold"), "iron", false},
        {SELECTS("In", "gold"), NULL, false},
        {SELECTS("NotIn", "gold"), "iron", true},
        {SELECTS("NotIn", "gold"), "gold", false},
        {SELECTS("NotIn", "gold"), NULL, true},
        {SELECTS("DoesNotExist", ""), NULL, true},
        {SELECTS("DoesNotExist", ""), "gold", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (is_short(rows[i].quota, "fast", rows[i].attributes, "3Gi") != rows[i].is_short)
            fail_msg("row %zu: %s", i, rows[i].quota);
    assert_false(is_short(OF_CLASS("fast"), NULL, NULL, "3Gi"));
    assert_false(is_short(TOTAL("2Gi", "5Gi"), "fast", NULL, "500Mi"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quota_counts_the_pvcs_that_it_selects),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
