/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/provenance.h"

#include "base/base64.h"
#include "base/yaml.h"
#include "gitlab/release/chart/settings.h"

enum { PACKET_TAG_BIT = 0x80 }; /* set in the first byte of every OpenPGP packet */

/* Cuts the next line off *rest, without trailing white space, which OpenPGP ignores. NULL at the end. */
static const char *next_line(char **rest)
{
    char *line = strsep(rest, "\n");
    for (size_t length = line ? strlen(line) : 0; length > 0 && strchr(" \t\r", line[length - 1]); length--)
        line[length - 1] = '\0';
    return line;
}

int chart_metadata_check(const cJSON *metadata, const struct semver *version, const char *what,
                         struct error **err)
{
    struct semver found;
    if (!str_equal(json_str(metadata, "name"), CHART_NAME))
        return error_set(err, ERROR_REFUSED, "%s is not for a chart named " CHART_NAME, what);
    if (!semver_parse(json_str(metadata, "version"), &found))
        return error_set(err, ERROR_REFUSED, "%s has no valid version", what);
    if (!str_equal(found.text, version->text))
        return error_set(err, ERROR_REFUSED, "%s is for version %s, not %s", what, found.text, version->text);
    return 0;
}

/* The text of a cleartext signature (RFC 4880, section 7). Anything around the block is refused, so that Helm
 * cannot verify one text while we read another. */
static bool read_signed_text(char *rest, struct buf *text)
{
    if (!str_equal(next_line(&rest), "-----BEGIN PGP SIGNED MESSAGE-----"))
        return false;
    const char *line = next_line(&rest);
    while (line && str_starts_with(line, "Hash:"))
        line = next_line(&rest);
    if (!str_equal(line, ""))
        return false;
    for (line = next_line(&rest); line && !str_starts_with(line, "-----"); line = next_line(&rest))
        buf_addf(text, "%s\n", str_starts_with(line, "- ") ? line + 2 : line);
    if (!str_equal(line, "-----BEGIN PGP SIGNATURE-----"))
        return false;
    do
        line = next_line(&rest);
    while (line && !strstr(line, "-----"));
    return str_equal(line, "-----END PGP SIGNATURE-----") && (!rest || !rest[strspn(rest, " \t\r\n")]);
}

int chart_provenance_check(const char *text, size_t length, const struct semver *version, const char *digest,
                           char **ret_file_name, struct error **err)
{
    static const char separator[] = "\n...\n";
    CLEANUP_FREE char *copy = xmemdup0(text, length);
    CLEANUP_BUF struct buf signed_text = BUF_INIT(length + 1);
    if (strlen(copy) != length || !read_signed_text(copy, &signed_text))
        return error_set(err, ERROR_REFUSED, "the provenance file is not exactly one signed block");
    const char *first = buf_text(&signed_text);
    const char *end = strstr(first, separator);
    CLEANUP_JSON cJSON *metadata = NULL;
    CLEANUP_JSON cJSON *sums = NULL;
    if (!end || yaml_parse_one(first, (size_t)(end - first), "", &metadata, NULL) < 0 ||
        yaml_parse_one(end + strlen(separator), strlen(end) - strlen(separator), "", &sums, NULL) < 0)
        return error_set(err, ERROR_REFUSED,
                         "the provenance file does not hold chart metadata and a list of files");
    int result = chart_metadata_check(metadata, version, "the provenance file", err);
    if (result < 0)
        return result;
    CLEANUP_FREE char *file_name = xasprintf(CHART_NAME "-%s.tgz", json_str(metadata, "version"));
    CLEANUP_FREE char *sum = xasprintf("sha256:%s", digest);
    if (!str_equal(json_str(sums, "files", file_name), sum))
        return error_set(err, ERROR_REFUSED, "the provenance file does not record the SHA-256 of %s",
                         file_name);
    *ret_file_name = STEAL(file_name);
    return 0;
}

/* Decodes from after a BEGIN line through its END line. */
static bool decode_block(char **rest, struct buf *ret)
{
    CLEANUP_BUF struct buf encoded = BUF_INIT(INT32_MAX);
    const char *line = next_line(rest);
    for (; line && line[0] != '-'; line = next_line(rest)) {
        bool is_checksum = line[0] == '=' && strlen(line) == strlen("=AAAA");
        if (!is_checksum && !strchr(line, ':'))
            buf_add_text(&encoded, line);
    }
    if (!str_equal(line, "-----END PGP PUBLIC KEY BLOCK-----"))
        return false;
    size_t length = 0;
    CLEANUP_FREE char *bytes = base64_decode(buf_text(&encoded), &length);
    return length > 0 && buf_add(ret, bytes, length) == 0;
}

int chart_keyring_decode(const char *bytes, size_t length, struct buf *ret, struct error **err)
{
    if (length > 0 && ((unsigned char)bytes[0] & PACKET_TAG_BIT))
        return buf_add(ret, bytes, length) < 0 ? error_set(err, ERROR_TOO_LARGE, "the keyring is too large")
                                               : 0;
    CLEANUP_FREE char *copy = xmemdup0(bytes, length);
    for (char *rest = copy; rest;)
        if (str_equal(next_line(&rest), "-----BEGIN PGP PUBLIC KEY BLOCK-----") && !decode_block(&rest, ret))
            return error_set(err, ERROR_INVALID, "the keyring has a damaged key block");
    return ret->length > 0
               ? 0
               : error_set(err, ERROR_INVALID, "the keyring holds no exported OpenPGP public key");
}
