/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/hint.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void expect_message(const char *message, const char *wanted)
{
    CLEANUP_BUF struct buf text = BUF_INIT(SIZE_MAX);
    hint_add_message(&text, message);
    assert_string_equal(buf_text(&text), wanted);
}

static void each_program_gets_its_own_flags(void **state)
{
    (void)state;
    hint_set_flags((struct hint_flags){.context = "prod", .controller_namespace = "ops"});
    expect_message("kubectl get pods   (or `neosetctl undo db`)",
                   "kubectl --context prod get pods   (or `neosetctl --context prod undo db`)");
    expect_message("run: helm rollback db", "run: helm --kube-context prod rollback db");
    expect_message("See neoset-audit in-doubt.",
                   "See neoset-audit --context prod --controller-namespace ops in-doubt.");
}

static void a_value_stays_one_word(void **state)
{
    (void)state;
    hint_set_flags((struct hint_flags){.kubeconfig = "my $config"});
    expect_message("neosetctl why db\n", "neosetctl --kubeconfig 'my $config' why db\\n");
}

static void other_text_is_unchanged(void **state)
{
    (void)state;
    static const char *const messages[] = {
        "",
        "kubectl ",
        "neosetctl records its writes",
        "my-kubectl get pods",
        "helm template | neosetctl convert",
        "neosetctl apply -f db.yaml --context other",
        "neoset-audit runs --journal copy.db",
    };
    hint_set_flags((struct hint_flags){.context = "prod"});
    for (size_t i = 0; i < ARRAY_SIZE(messages); i++)
        expect_message(messages[i], messages[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_program_gets_its_own_flags),
        cmocka_unit_test(a_value_stays_one_word),
        cmocka_unit_test(other_text_is_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
