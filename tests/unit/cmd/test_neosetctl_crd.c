/* SPDX-License-Identifier: Apache-2.0
 *
 * Of a rejection's causes, only the messages of our own rules are quoted. convert.sh tests a patch's types.
 */
#include "ctl/shared/crd.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void only_the_message_of_a_rule_is_quoted(void **state)
{
    (void)state;
    static const char *const causes[][2] = {
        {"Invalid value: \"hunter: 2\": serviceName is immutable", "; serviceName is immutable"},
        {"Invalid value: metadata.name is immutable: claim templates cannot be added, removed or renamed",
         "; metadata.name is immutable: claim templates cannot be added, removed or renamed"},
        {"Invalid value: \"array\": spec.volumeMode of a claim template is immutable",
         "; spec.volumeMode of a claim template is immutable"},
        {"Invalid value: \"object\": type Static needs exactly one of version and versionRef",
         "; type Static needs exactly one of version and versionRef"},
        {"Invalid value: \"string\": the password hunter2 is too short", ""},
        {"Required value", ""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(causes); i++) {
        CLEANUP_JSON cJSON *status = json_new_object();
        cJSON *cause = json_new_object();
        json_add_str(cause, "message", causes[i][0]);
        json_append_item(json_add_array(json_add_object(status, "details"), "causes"), cause);
        CLEANUP_FREE char *text = ctl_crd_rule_messages(status);
        assert_string_equal(text, causes[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_the_message_of_a_rule_is_quoted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
