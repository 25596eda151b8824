/* SPDX-License-Identifier: Apache-2.0
 *
 * The flat and the nested spelling of the update strategy together. */
#include "fake_set.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void an_overridden_flat_field_is_reported(void **state)
{
    (void)state;
    CLEANUP_FAKE struct fake *fake = fake_make(3, "db:1");
    fake_edit(fake, "{\"partition\":2}", "updateStrategy", "rollingUpdate", NULL);
    fake_run(fake, 15);
    fake_set_image(fake, "db:2");
    fake_run(fake, 40);
    assert_non_null(strstr(fake_text(fake, "message"), "It overrides spec.updateStrategy.partition."));
    assert_null(strstr(fake->events, "FieldIgnored"));
    fake_set_fence(fake, 1);
    fake_run(fake, 1);
    assert_non_null(strstr(fake->events, "FieldIgnored"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_overridden_flat_field_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
