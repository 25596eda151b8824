/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/log.h"

#include "base/time_text.h"
#include "cli/escape.h"

#include <stdio.h>

enum { LINE_BYTES_MAX = 32 * 1024, SENTENCE_BYTES_MAX = 2048, FIELD_BYTES_MAX = 512 };

static const char *const names[] = {
    [LOG_DEBUG] = "debug",
    [LOG_INFO] = "info",
    [LOG_WARNING] = "warning",
    [LOG_ERROR] = "error",
};

bool log_level_of_text(const char *text, enum log_level *ret)
{
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        if (str_equal(names[i], text)) {
            *ret = (enum log_level)i;
            return true;
        }
    }
    return false;
}

static void write_json(struct buf *line, const char *time, enum log_level level, const char *object,
                       const char *sentence)
{
    buf_addf(line, "{\"time\":\"%s\",\"level\":\"%s\"", time, names[level]);
    if (object) {
        buf_add_text(line, ",\"object\":");
        escape_json(line, object);
    }
    buf_add_text(line, ",\"message\":");
    escape_json(line, sentence);
}

static void write_text(struct buf *line, const char *time, enum log_level level, const char *object,
                       const char *sentence)
{
    buf_addf(line, "%s %-7s ", time, names[level]);
    if (object) {
        escape_plain(line, object);
        buf_add_text(line, ": ");
    }
    escape_plain(line, sentence);
}

static void write_field(struct buf *line, enum log_format format, const cJSON *field)
{
    buf_addf(line, format == LOG_JSON ? ",\"%s\":" : " %s=", field->string);
    CLEANUP_FREE char *value =
        cJSON_IsString(field) ? xstrndup(field->valuestring, FIELD_BYTES_MAX) : json_print(field);
    if (cJSON_IsString(field))
        escape_json(line, value);
    else
        buf_add_text(line, value);
}

void log_line(const struct log *log, int64_t wall_us, enum log_level level, const char *object,
              const char *sentence)
{
    log_fields(log, wall_us, level, object, sentence, NULL);
}

void log_fields(const struct log *log, int64_t wall_us, enum log_level level, const char *object,
                const char *sentence, const cJSON *fields)
{
    if (level < log->lowest)
        return;
    char time[TIME_TEXT_SIZE];
    time_format_micros(wall_us, time);
    CLEANUP_BUF struct buf line = BUF_INIT(LINE_BYTES_MAX);
    /* The sentence is cut first. If it did not fit into the line, all of it would be dropped. */
    CLEANUP_FREE char *cut = xstrndup(sentence, SENTENCE_BYTES_MAX);
    if (log->format == LOG_JSON)
        write_json(&line, time, level, object, cut);
    else
        write_text(&line, time, level, object, cut);
    JSON_EACH (field, fields)
        write_field(&line, log->format, field);
    buf_add_text(&line, log->format == LOG_JSON ? "}\n" : "\n");
    fputs(buf_text(&line), stderr);
    fflush(stderr);
}
