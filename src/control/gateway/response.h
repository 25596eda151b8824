/* SPDX-License-Identifier: Apache-2.0
 *
 * Classifies the response to a write (README.md, "In doubt", rule 3). No I/O. */
#pragma once

#include "control/step.h"

enum response_class {
    RESPONSE_APPLIED,  /* 2xx with the object that was written, or with a truncated body */
    RESPONSE_AGAIN,    /* 401, 429: not executed; the step stays open and is sent again */
    RESPONSE_REJECTED, /* rejected permanently */
    RESPONSE_ECHO,     /* 409, 404, 422 uid: an earlier attempt of this step may have caused it */
    RESPONSE_UNKNOWN,  /* 408, 5xx, no response, or a 2xx with another object */
    RESPONSE_NOT_SENT, /* certainly never sent */
};

/* The object that a write addresses, and that the API server returns. */
struct response_target {
    enum kube_resource resource;
    const char *namespace;   /* NULL: cluster-scoped */
    const char *name;        /* NULL: the server chooses, or it has none */
    const char *subresource; /* or NULL */
    const char *uid;         /* NULL: any */
    bool deleted;            /* a Status that names the object is accepted too */
};

/* Whether body is the target, by name and uid. A proxy's error page or an empty object is not. */
bool response_is_target(const cJSON *body, const struct response_target *target);
/* Whether this is a 2xx whose complete body is not the target. It did not come from the API server, so it
 * says nothing about the write. */
bool response_is_foreign(const struct kube_answer *answer, const struct response_target *target);
/* Describes such a response. The caller frees the text. */
char *response_foreign_sentence(const struct kube_answer *answer, const struct response_target *target);

enum response_class response_classify(enum step_kind kind, const struct response_target *target,
                                      const struct kube_answer *answer);

/* Cuts off the message of an admission webhook or policy about a Secret, which may quote its values. */
void response_redact_summary(enum kube_resource resource, char *summary);
