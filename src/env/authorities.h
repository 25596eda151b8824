/* SPDX-License-Identifier: Apache-2.0
 *
 * The certificate authorities that the system trusts, found as Go finds them for kubectl and Helm. */
#pragma once

/* PEM of the certificates in the file SSL_CERT_FILE (by default `bundle`, which may be NULL), and in all
 * files of the colon-separated directories SSL_CERT_DIR (by default the system's). What cannot be read is
 * skipped, so the result may be "". The caller frees it. */
char *authorities_read(const char *bundle);
