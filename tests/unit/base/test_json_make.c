/* SPDX-License-Identifier: Apache-2.0 */
#include "base/json_make.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* Frees tree. */
static void assert_prints(cJSON *tree, const char *expected)
{
    CLEANUP_FREE char *text = json_print(tree);
    json_delete(tree);
    assert_string_equal(text, expected);
}

static void members_and_items_keep_their_order(void **state)
{
    (void)state;
    assert_prints(json_make("{z: {}, a: [[], {b: c}, d],e:f}"),
                  "{\"z\":{},\"a\":[[],{\"b\":\"c\"},\"d\"],\"e\":\"f\"}");
    assert_prints(json_make("[ a ,  { b : c } ]"), "[\"a\",{\"b\":\"c\"}]");
}

static void bare_words_are_strings_unless_they_are_json(void **state)
{
    (void)state;
    assert_prints(json_make("[true, false, null, 0, 6443, 9007199254740993]"),
                  "[true,false,null,0,6443,9007199254740993]");
    assert_prints(json_make("[True, 128Mi, -c, 1.5, /tmp, $patch, rbac.authorization.k8s.io/v1]"),
                  "[\"True\",\"128Mi\",\"-c\",\"1.5\",\"/tmp\",\"$patch\",\"rbac.authorization.k8s.io/v1\"]");
}

static void quoted_words_are_strings(void **state)
{
    (void)state;
    assert_prints(json_make("{'f:spec': ['', 'true', '0', ' a, [b] ']}"),
                  "{\"f:spec\":[\"\",\"true\",\"0\",\" a, [b] \"]}");
}

static void arguments_are_never_parsed(void **state)
{
    (void)state;
    assert_prints(json_make("{%s: [%s, %s, %s]}", "a: b}", "true", "", "%s', \"x\": ["),
                  "{\"a: b}\":[\"true\",\"\",\"%s', \\\"x\\\": [\"]}");
}

static void numbers_are_exact(void **state)
{
    (void)state;
    assert_prints(json_make("[%d, %jd, %d, %jd]", -1, INT64_MAX, 2, INT64_MIN),
                  "[-1,9223372036854775807,2,-9223372036854775808]");
}

static void trees_are_taken_and_null_ones_left_out(void **state)
{
    (void)state;
    cJSON *inner = json_make("{b: c}");
    cJSON *tree = json_make("{gone: %p, a: %p, list: [%p, %p]}", json_optional_str(NULL), inner,
                            json_optional_str(NULL), json_optional_str("d"));
    assert_ptr_equal(json_get(tree, "a"), inner);
    assert_prints(tree, "{\"a\":{\"b\":\"c\"},\"list\":[\"d\"]}");
}

static bool aborts(const char *format)
{
    pid_t child = fork();
    if (child == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        close(STDERR_FILENO);
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
        json_delete(json_make(format, NULL));
        _exit(EXIT_SUCCESS);
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    return WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT;
}

static void a_malformed_format_aborts(void **state)
{
    (void)state;
    static const char *const formats[] = {"",      "{a: b", "{a b}", "{a: b c}",     "{a: b,}",
                                          "[a",    "[a]]",  "['a]",  "{a: b, a: c}", "[%x]",
                                          "[a%s]", "[%s]",  "%p",    "[007]"};
    assert_false(aborts("{a: %p}"));
    for (size_t i = 0; i < ARRAY_SIZE(formats); i++)
        if (!aborts(formats[i]))
            fail_msg("%s was accepted", formats[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_and_items_keep_their_order),
        cmocka_unit_test(bare_words_are_strings_unless_they_are_json),
        cmocka_unit_test(quoted_words_are_strings),
        cmocka_unit_test(arguments_are_never_parsed),
        cmocka_unit_test(numbers_are_exact),
        cmocka_unit_test(trees_are_taken_and_null_ones_left_out),
        cmocka_unit_test(a_malformed_format_aborts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
