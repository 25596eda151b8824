/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/client/forecast.h"

#include "base/redact.h"
#include "volume/quantity.h"

const char *forecast_action_text(enum forecast_action action)
{
    static const char *const texts[] = {
#define X(name, text) text,
        FORECAST_ACTIONS(X)
#undef X
    };
    return texts[action];
}

struct forecast_row *forecast_add(struct forecast *forecast, enum forecast_action action, const char *target,
                                  const char *format, ...)
{
    char *why = quantity_restore_units(FORMAT_ARGUMENTS(format));
    return APPEND(forecast->rows, forecast->count,
                  (struct forecast_row){.action = action, .target = xstrdup_or_null(target), .why = why});
}

void forecast_note(struct forecast_row *row, const char *format, ...)
{
    CLEANUP_FREE char *phrase = quantity_restore_units(FORMAT_ARGUMENTS(format));
    CLEANUP_FREE char *before = row->why;
    row->why = xasprintf("%s%s%s", before, *before ? "; " : "", phrase);
}

static void note_keys(struct forecast_row *row, const char *what, const cJSON *changed)
{
    if (changed && changed->child)
        forecast_note(row, "%s %s%s", what, changed->child->string,
                      changed->child->next ? " and others" : "");
}

/* Containers with the same change share one note. They are named if more than one container changes. */
static void note_image(struct forecast_row *row, const struct template_diff *diff,
                       const struct image_difference *image)
{
    CLEANUP_BUF struct buf names = BUF_INIT(SIZE_MAX);
    EACH (other, diff->images, diff->image_count) {
        if (!str_equal(other->from, image->from) || !str_equal(other->to, image->to))
            continue;
        if (other < image)
            return;
        buf_addf(&names, "%s%s", other == image ? " in " : ", ", other->container);
    }
    CLEANUP_FREE char *from = redact_image(image->from), *to = redact_image(image->to);
    forecast_note(row, "image %s -> %s%s", from, to, diff->image_count > 1 ? buf_text(&names) : "");
}

void forecast_note_patch(struct forecast_row *row, const struct template_diff *diff)
{
    EACH (image, diff->images, diff->image_count)
        note_image(row, diff, image);
    if (diff->image_count > 0)
        return;
    note_keys(row, "label", diff->labels);
    note_keys(row, "annotation", diff->annotations);
}

void forecast_hold(struct forecast_row *row, const char *cause)
{
    CLEANUP_FREE char *why = row->why;
    row->why = xasprintf("%s; then %s: %s", cause, forecast_action_text(row->action), why);
    row->action = FORECAST_HELD;
}

bool forecast_hold_by_spec(struct forecast_row *row, const struct neoset_spec *spec, bool is_below_partition)
{
    if (!is_below_partition && !spec->pause)
        return false;
    CLEANUP_FREE char *partition = xasprintf("partition %d", spec->partition);
    const char *cause = is_below_partition ? partition : "paused";
    if (spec->strategy == NEOSET_ON_DELETE) {
        row->action = FORECAST_RECREATE;
        cause = "OnDelete";
    }
    forecast_hold(row, cause);
    return true;
}

bool forecast_has(const struct forecast *forecast, enum forecast_action action)
{
    return ANY(row, forecast->rows, forecast->count, row->action == action);
}

void forecast_done(struct forecast *forecast)
{
    EACH (row, forecast->rows, forecast->count) {
        free(row->target);
        free(row->why);
        free(row->hint);
    }
    free(forecast->rows);
    free(forecast->group);
    *forecast = (struct forecast){0};
}
