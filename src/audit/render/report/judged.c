/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the judged history on first use, so that several tables can share it.
 *
 * Example: a query joins outages with incidents. The first of the two tables judges the history, and the
 * second finds it here. */
#include "audit/render/report/judged.h"

#include "audit/join/outages.h"
#include "audit/judge/judge.h"

/* The incidents also have the notes around a time range, and those of a pod's peers. */
static bool selects_all_notes(const struct audit_filter *filter)
{
    return !audit_filter_has_objects(filter) && !filter->since_us && !filter->until_us;
}

int judged_read(struct judged *history, struct audit *audit, const struct audit_filter *filter,
                struct error **err)
{
    PRE(audit->cluster > 0);
    if (history->cluster == audit->cluster)
        return 0;
    judged_done(history);
    history->cluster = audit->cluster;
    return incidents_read(audit, filter, &history->incidents, err);
}

int judged_read_notes(struct judged *history, struct audit *audit, const struct audit_filter *filter,
                      struct error **err)
{
    int r = judged_read(history, audit, filter, err);
    if (r < 0 || history->notes)
        return r;
    if (selects_all_notes(filter)) {
        history->notes = &history->incidents.notes;
        return 0;
    }
    history->notes = &history->selected;
    r = notes_read(audit, filter, &history->selected, err);
    releases_replace_outages(&history->incidents.releases, audit, filter, &history->selected);
    return r;
}

const struct incidents *judged_at_hand(const struct audit *audit, const struct audit_filter *filter)
{
    const struct judged *shared = audit->shared;
    return shared && shared->cluster == audit->cluster && selects_all_notes(filter) ? &shared->incidents
                                                                                    : NULL;
}

int judged_read_releases(struct audit *audit, const struct audit_filter *filter, bool is_newest_first,
                         struct releases *releases, struct error **err)
{
    if (!audit->shared)
        return releases_read(audit, filter, is_newest_first, releases, err);
    int r = 0;
    while (audit_next_cluster(audit, r)) {
        r = judged_read(audit->shared, audit, filter, err);
        releases_add_all(releases, &audit->shared->incidents.releases);
    }
    return r;
}

void judged_done(struct judged *history)
{
    incidents_done(&history->incidents);
    notes_done(&history->selected);
    hooks_done(&history->hooks);
    *history = (struct judged){0};
}
