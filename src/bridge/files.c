/* SPDX-License-Identifier: Apache-2.0 */
#include "bridge/files.h"

#include "base/lists.h"

static const unsigned char api_js[] = {
#embed "page/api.js" suffix(, 0)
};
static const unsigned char dom_js[] = {
#embed "page/dom.js" suffix(, 0)
};
static const unsigned char icon_svg[] = {
#embed "page/icon.svg" suffix(, 0)
};
static const unsigned char index_html[] = {
#embed "page/index.html" suffix(, 0)
};
static const unsigned char list_js[] = {
#embed "page/list.js" suffix(, 0)
};
static const unsigned char main_js[] = {
#embed "page/main.js" suffix(, 0)
};
static const unsigned char postmortem_js[] = {
#embed "page/postmortem.js" suffix(, 0)
};
static const unsigned char releases_js[] = {
#embed "page/releases.js" suffix(, 0)
};
static const unsigned char sets_js[] = {
#embed "page/sets.js" suffix(, 0)
};
static const unsigned char style_css[] = {
#embed "page/style.css" suffix(, 0)
};
static const unsigned char types_js[] = {
#embed "page/types.js" suffix(, 0)
};
static const unsigned char upgrade_js[] = {
#embed "page/upgrade.js" suffix(, 0)
};

#define HTML "text/html; charset=utf-8"
#define CSS "text/css; charset=utf-8"
#define SCRIPT "text/javascript; charset=utf-8"
#define SVG "image/svg+xml; charset=utf-8"

static const struct bridge_file files[] = {
    {"api.js", SCRIPT, api_js},
    {"dom.js", SCRIPT, dom_js},
    {"icon.svg", SVG, icon_svg},
    {"index.html", HTML, index_html},
    {"list.js", SCRIPT, list_js},
    {"main.js", SCRIPT, main_js},
    {"postmortem.js", SCRIPT, postmortem_js},
    {"releases.js", SCRIPT, releases_js},
    {"sets.js", SCRIPT, sets_js},
    {"style.css", CSS, style_css},
    {"types.js", SCRIPT, types_js},
    {"upgrade.js", SCRIPT, upgrade_js},
};

const struct bridge_file *bridge_file_find(const char *name)
{
    return FIND(file, files, ARRAY_SIZE(files), str_equal(file->name, name));
}
