/* SPDX-License-Identifier: Apache-2.0
 *
 * What is printed as YAML is read back as the same tree, whatever a text holds. */
#include "base/yaml.h"
#include "ctl/shared/yaml.h"
#include "volume/job/script.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TEXT_MAX = 1 << 16 };

static void texts_come_back_as_they_were(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "",
        "plain",
        "yes",
        "1e3",
        "- x",
        "a: b",
        "# c",
        "two\nlines",
        "two\nlines\n",
        "two\n\nlines\n",
        "  indented\nlines\n",
        "\tx\ny\n",
        "one line\n",
        "ends\nwith two\n\n",
        "\n",
        "\n\n",
        "\na\nb\n",
        "blanks at the end  \nof a line\n",
        "a\n   deeper\nb\n",
        "a\n \nb\n",
        "bell\a\nb\n",
        "carriage\r\nreturn\r\n",
        "#!/bin/sh\necho \"$x\" 'y' | z # c\n",
        "---\n...\n",
        "%a\nb\n",
        "\xc3\xa9\nx\n",
        "next\xc2\x85line\n",
        "line\xe2\x80\xa8separator",
        "x\xef\xbb\xbf",
        "x\xf0\x9f\x92\xbe",
        "x\x7f",
        "x # y",
        "x:",
        "x ",
        "<<",
    };
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        CLEANUP_JSON cJSON *tree = json_new_object();
        json_add_str(tree, "key", texts[i]);
        json_append_str(json_add_array(json_add_object(tree, "deep"), "list"), texts[i]);
        json_add_str(tree, texts[i], "as a key");
        json_add_str(tree, "last", texts[i]);
        CLEANUP_BUF struct buf out = BUF_INIT(TEXT_MAX);
        ctl_yaml_print(&out, tree);
        CLEANUP_JSON cJSON *back = NULL;
        CLEANUP_ERROR struct error *err = NULL;
        if (yaml_parse_one(buf_text(&out), out.length, "printed", &back, &err) < 0 || !json_equal(tree, back))
            fail_msg("text %zu: %s\n%s", i, error_text(err), buf_text(&out));
    }
}

static void strings_that_look_like_other_types_are_quoted(void **state)
{
    (void)state;
    static const char *const texts[] = {"y",     "N",    "Yes",  "NO",         "on",  "Off", "TRUE",
                                        "false", "null", "~",    "0",          "-1",  "+1",  "0644",
                                        "0o17",  "0x1F", "0b11", "1_000",      "1e3", "8.0", ".5",
                                        ".inf",  ".NaN", "1:30", "2001-12-14", "=",   "<<"};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        CLEANUP_JSON cJSON *tree = json_new_object();
        json_add_str(tree, texts[i], texts[i]);
        CLEANUP_BUF struct buf out = BUF_INIT(TEXT_MAX);
        ctl_yaml_print(&out, tree);
        CLEANUP_FREE char *expected = xasprintf("\"%s\": \"%s\"\n", texts[i], texts[i]);
        assert_string_equal(buf_text(&out), expected);
    }
}

static void other_types_are_not_quoted(void **state)
{
    (void)state;
    static const char json[] = "{\"v\":[true,null,-1,0.5,9223372036854775807,{},[]]}";
    CLEANUP_JSON cJSON *tree = NULL;
    assert_int_equal(json_parse(json, strlen(json), &tree, NULL), 0);
    CLEANUP_BUF struct buf out = BUF_INIT(TEXT_MAX);
    ctl_yaml_print(&out, tree);
    assert_string_equal(buf_text(&out),
                        "v:\n- true\n- null\n- -1\n- 0.5\n- 9223372036854775807\n- {}\n- []\n");
}

/* A tab or a trailing space in the script would make libyaml print it as one quoted line. */
static void the_resize_script_is_a_literal_block(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *tree = json_new_object();
    json_add_str(tree, "script", volume_script_text());
    CLEANUP_BUF struct buf out = BUF_INIT(TEXT_MAX);
    ctl_yaml_print(&out, tree);
    assert_true(str_starts_with(buf_text(&out), "script: |\n  #!/bin/sh\n"));
}

static void a_script_is_printed_to_be_read(void **state)
{
    (void)state;
    CLEANUP_JSON cJSON *tree = json_new_object();
    json_add_str(tree, "script", "set -eu\n\necho x\n");
    CLEANUP_BUF struct buf out = BUF_INIT(TEXT_MAX);
    ctl_yaml_print(&out, tree);
    assert_string_equal(buf_text(&out), "script: |\n  set -eu\n\n  echo x\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_come_back_as_they_were),
        cmocka_unit_test(strings_that_look_like_other_types_are_quoted),
        cmocka_unit_test(other_types_are_not_quoted),
        cmocka_unit_test(the_resize_script_is_a_literal_block),
        cmocka_unit_test(a_script_is_printed_to_be_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
