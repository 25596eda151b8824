/* SPDX-License-Identifier: Apache-2.0
 *
 * Parses the times of --since and --until.
 *
 * A time on the calendar is completed to RFC 3339 and then parsed. For example, on 30 November 2026, "7:05
 * +01" becomes 2026-11-30T07:05:00+01:00. */
#include "audit/load/time_arg.h"

#include "audit/times.h"
#include "base/time_text.h"

static int64_t midnight(int64_t at_us)
{
    int64_t rest = at_us % DAY_US;
    return at_us - (rest < 0 ? rest + DAY_US : rest);
}

/* A 9 in shape stands for any digit. */
static bool starts_like(const char *text, const char *shape)
{
    for (; *shape; shape++, text++)
        if (*shape == '9' ? *text < '0' || *text > '9' : *text != *shape)
            return false;
    return true;
}

bool when_is_time_of_day(const char *text)
{
    return starts_like(text, "99:99") || starts_like(text, "9:99");
}

/* What follows the time of day. */
static const char *zone_of(const char *text)
{
    const char *clock = strchr(text, ':');
    if (!clock)
        return "";
    clock += strspn(clock, "0123456789:.");
    return *clock == ' ' ? clock + 1 : clock;
}

bool when_lacks_zone(const char *text)
{
    bool is_day = IS_ONE_OF(text, "today", "yesterday");
    return is_day || ((when_is_time_of_day(text) || strchr(text + 1, '-')) && !*zone_of(text));
}

/* "Z" or "+09:00"; the caller frees it. Any other text is returned as it is, and fails to parse. */
static char *full_zone(const char *zone)
{
    if (!*zone || str_equal(zone, "UTC"))
        return xstrdup("Z");
    if (strlen(zone) == strlen("+09"))
        return xasprintf("%s:00", zone);
    return strlen(zone) == strlen("+0900") ? xasprintf("%.3s:%s", zone, zone + 3) : xstrdup(zone);
}

/* Today's date in that zone. False if the zone is not valid. */
static bool format_today(const char *zone, int64_t now_us, char ret[static TIME_TEXT_SIZE])
{
    CLEANUP_FREE char *epoch = xasprintf("1970-01-01T00:00:00%s", zone);
    int64_t behind_us = 0;
    if (time_parse_rfc3339(epoch, &behind_us, NULL) < 0)
        return false;
    time_format_seconds(now_us - behind_us, ret);
    return true;
}

/* The length of the date that the text begins with, with or without its year; or 0. */
static size_t date_length(const char *text)
{
    if (starts_like(text, "9999-99-99"))
        return strlen("9999-99-99");
    return starts_like(text, "99-99") ? strlen("99-99") : 0;
}

/* The time of day after a date of this length, or "" if something else follows. */
static const char *clock_after(const char *text, size_t date_bytes)
{
    if (date_bytes == 0)
        return text;
    if (!text[date_bytes])
        return "00:00";
    return strchr("Tt ", text[date_bytes]) ? text + date_bytes + 1 : "";
}

static bool parse_calendar(const char *text, int64_t now_us, int64_t *ret_at_us)
{
    CLEANUP_FREE char *zone = full_zone(zone_of(text));
    size_t given = date_length(text);
    const char *clock = clock_after(text, given);
    char date[TIME_TEXT_SIZE];
    if (!format_today(zone, now_us, date) || !when_is_time_of_day(clock))
        return false;
    memcpy(date + strlen("9999-99-99") - given, text,
           given); /* what is given replaces the end of today's date */
    int length = (int)strspn(clock, "0123456789:.");
    const char *zero = clock[1] == ':' ? "0" : "";
    const char *seconds = length <= (int)strlen("07:05") ? ":00" : "";
    CLEANUP_FREE char *whole = xasprintf("%.10sT%s%.*s%s%s", date, zero, length, clock, seconds, zone);
    return time_parse_rfc3339(whole, ret_at_us, NULL) == 0;
}

int when_parse(const char *text, int64_t now_us, int64_t *ret_at_us, struct error **err)
{
    int64_t ago_us = 0;
    const char *duration = text[0] == '-' ? text + 1 : text;
    if (str_equal(text, "today"))
        *ret_at_us = midnight(now_us);
    else if (str_equal(text, "yesterday"))
        *ret_at_us = midnight(now_us) - DAY_US;
    else if (str_equal(text, "now") || duration_parse(duration, &ago_us, NULL) == 0)
        *ret_at_us = now_us - ago_us;
    else if (!parse_calendar(text, now_us, ret_at_us))
        return error_set(err, ERROR_USAGE,
                         "\"%s\" is not a valid time: use 2h, 07:05, 2026-11-30, \"2026-11-30 07:38 "
                         "+01:00\", today or yesterday",
                         text);
    return 0;
}
