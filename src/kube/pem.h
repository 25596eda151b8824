/* SPDX-License-Identifier: Apache-2.0
 *
 * Base64 and PEM for kubeconfigs and credential plugins. The checks only catch a wrong file; the TLS library
 * validates certificates. No message contains key material. */
#pragma once

#include "base/error.h"

enum { KUBE_PEM_MAX = 1024 * 1024 }; /* bytes of a certificate or key file */

/* Decodes standard base64. White space is skipped, and any other invalid character is an error. So is a NUL
 * in the result, because PEM is text. `what` names the value in messages. *ret is NUL-terminated, and the
 * caller frees it. */
int kube_base64_decode(const char *text, const char *what, char **ret, struct error **err);
/* The caller frees the result. */
char *kube_base64_encode(const char *text);
char *kube_base64_encode_bytes(const void *bytes, size_t length);
/* Refuses a text that has no whole PEM block whose name ends with label, such as "CERTIFICATE" or "PRIVATE
 * KEY". */
int kube_pem_check(const char *text, const char *label, const char *what, struct error **err);
