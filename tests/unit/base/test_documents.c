/* SPDX-License-Identifier: Apache-2.0 */
#include "base/documents.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define BYTES(text) text, sizeof(text) - 1
#define BOM "\357\273\277"

static void collect(void *context, const char *message)
{
    buf_add_text(context, message);
}

static void files_are_read_as_by_kubectl(void **state)
{
    (void)state;
    static const struct {
        const char *bytes;
        size_t length;
        const char *documents; /* each after its line number; NULL: refused */
        const char *message;
    } cases[] = {
        {BYTES(""), "", NULL},
        {BYTES("{}{}\n" BOM "{}\n"), "1{}1{}2{}", NULL},
        {BYTES("{\n}\n---\na: 1"), "1{}4{\"a\":1}", NULL},
        {BYTES("\n{a: 1}"), "2{\"a\":1}", NULL},
        {BYTES("{\"a\":\"x\302\205y\"}"), "1{\"a\":\"x\302\205y\"}", NULL},
        {BYTES("{\"a\":3.0,\"b\":[1e3],\"c\":0.5}"), "1{\"a\":3,\"b\":[1000],\"c\":0.5}", NULL},
        {BYTES("a: |\r\n x"), "1{\"a\":\"x\\n\"}", NULL},
        {BYTES(BOM "a: 1\n---#\n" BOM "a: 2\n" BOM "---\na: 3"), "1{\"a\":1}3{\"a\":2}5{\"a\":3}", NULL},
        {BYTES("\377\376{\0}\0{\0}\0"), "1{}1{}", NULL},
        {BYTES("\376\377\330\075\336\000"), "1\"\360\237\230\200\"", NULL},
        {BYTES("\na: \351\240x"), "2{\"a\":\"\357\277\275x\"}", "line 2: invalid UTF-8"},
        {BYTES("kind: A\nkind: B"), "1{\"kind\":\"B\"}", "is a --- line missing"},
        {BYTES("{\"a\":1,\"a\":2}"), "1{\"a\":2}", "duplicate key a"},
        {BYTES("a: !x 1"), "1{\"a\":\"1\"}", "unknown tag !x"},
        {BYTES("{}\n{}\n{\"a\":"), NULL, "object at line 3"},
        {BYTES("{}\n{\"a\":"), NULL, "line 3"},
        {BYTES("{}{}\0{}"), NULL, "a zero byte"},
        {BYTES("\376\377\330\075"), NULL, "not valid UTF-16"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        CLEANUP_BUF struct buf said = BUF_INIT(1024);
        CLEANUP_BUF struct buf printed = BUF_INIT(1024);
        CLEANUP_ERROR struct error *err = NULL;
        struct yaml_documents documents = {0};
        int result = documents_parse(cases[i].bytes, cases[i].length, "f", collect, &said, &documents, &err);
        for (size_t j = 0; j < documents.count; j++) {
            CLEANUP_FREE char *text = json_print(documents.items[j]);
            buf_addf(&printed, "%d%s", documents.lines[j], text);
        }
        yaml_documents_done(&documents);
        buf_add_text(&said, error_text(err));
        if (cases[i].message ? !strstr(buf_text(&said), cases[i].message) : said.length > 0)
            fail_msg("case %zu: %s", i, buf_text(&said));
        assert_int_equal(result, cases[i].documents ? 0 : -ERROR_INVALID);
        assert_string_equal(buf_text(&printed), cases[i].documents ? cases[i].documents : "");
    }
}

static void json_has_the_limits_of_yaml(void **state)
{
    (void)state;
    for (int values = 0; values < 2; values++) {
        CLEANUP_BUF struct buf text = BUF_INIT(8 << 20);
        buf_add_text(&text, values ? "{\"a\":[" : "{}");
        for (int i = 0; i < (values ? 200000 : YAML_DOCUMENTS_MAX); i++)
            buf_add_text(&text, values ? "0,0,0,0,0,0,0,0,0,0," : "{}");
        struct yaml_documents documents;
        assert_int_equal(documents_parse(buf_text(&text), text.length, "f", collect, NULL, &documents, NULL),
                         -ERROR_TOO_LARGE);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_are_read_as_by_kubectl),
        cmocka_unit_test(json_has_the_limits_of_yaml),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
