/* SPDX-License-Identifier: Apache-2.0 */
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
    return clock + (*clock == ' ');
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

static bool parse_calendar(const char *text, int64_t now_us, int64_t *ret_at_us)
{
    enum { DATE_BYTES = 10, YEAR_BYTES = 5 };
    CLEANUP_FREE char *zone = full_zone(zone_of(text));
    CLEANUP_FREE char *epoch = xasprintf("1970-01-01T00:00:00%s", zone);
    int64_t behind_us = 0;
    if (time_parse_rfc3339(epoch, &behind_us, NULL) < 0)
        return false;
    char date[TIME_TEXT_SIZE];
    time_format_seconds(now_us - behind_us, date);
    size_t given = starts_like(text, "9999-99-99") ? DATE_BYTES
                   : starts_like(text, "99-99")    ? DATE_BYTES - YEAR_BYTES
                                                   : 0;
    memcpy(date + DATE_BYTES - given, text, given);
    const char *clock = text + given;
    if (given && !*clock)
        clock = "00:00";
    else if (given && !strchr("Tt ", *clock++))
        return false;
    if (!when_is_time_of_day(clock))
        return false;
    int length = (int)strspn(clock, "0123456789:.");
    CLEANUP_FREE char *whole = xasprintf("%.10sT%s%.*s%s%s", date, clock[1] == ':' ? "0" : "", length, clock,
                                         length <= (int)strlen("07:05") ? ":00" : "", zone);
    return time_parse_rfc3339(whole, ret_at_us, NULL) == 0;
}

int when_parse(const char *text, int64_t now_us, int64_t *ret_at_us, struct error **err)
{
    int64_t ago_us = 0;
    if (IS_ONE_OF(text, "today", "yesterday"))
        *ret_at_us = midnight(now_us) - (text[0] == 'y' ? DAY_US : 0);
    else if (str_equal(text, "now") || duration_parse(text + (text[0] == '-'), &ago_us, NULL) == 0)
        *ret_at_us = now_us - ago_us;
    else if (!parse_calendar(text, now_us, ret_at_us))
        return error_set(err, ERROR_USAGE,
                         "\"%s\" is not a valid time: use 2h, 07:05, 2026-11-30, \"2026-11-30 07:38 "
                         "+01:00\", today or yesterday",
                         text);
    return 0;
}
