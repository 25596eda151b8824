#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The cases of ../scripts for Vault: one member with TLS, on other ports than the default.
# shellcheck disable=SC2034,SC2154 # the variables of ../scripts

start_vault() {
    preset=vault members=1 PATH=$cache/vault-1.21.4/bin:$PATH
    export VAULT_ADDR=https://localhost:8300 HOME=$E2E_STATE DBUS_SESSION_BUS_ADDRESS=/dev/null
    create_certificate
    jq -n '{disable_mlock: true, api_addr: env.VAULT_ADDR, cluster_addr: "https://localhost:8301", storage: {raft: {path: env.HOME}},
        listener: [{tcp: {address: "[::]:8300", tls_cert_file: "\(env.HOME)/tls.pem", tls_key_file: "\(env.HOME)/tls.pem"}}]}' >~/vault.json
    on_exit end_process vault 0
    start_process vault vault server -config ~/vault.json
    eventually grep -q 'server started' "$E2E_STATE/log/vault.log"
    vault operator unseal -tls-skip-verify \
        "$(vault operator init -tls-skip-verify -key-shares 1 -key-threshold 1 -format json | jq -r '.unseal_keys_b64[0]')"
}

case_vault_settings() {
    start_vault
    waits_for 'another member' 1
    is "the error in the log" yes "$(grep -q '8200.*connection refused' "$E2E_STATE/out" && echo yes)"
    export PRESET_VAULT_PORT=8300
    waits_for '127.0.0.1 listens on port 8201.*connection refused' 1
    export PRESET_VAULT_CLUSTER_PORT=8301
    ends 0 '' 1 VAULT_{CACERT,CAPATH,CLIENT_CERT,CLIENT_KEY}=/not/inherited
    ends 0 '' 1 NEOSET_POD_IP=::1
    ends 1 serviceName 1 NEOSET_POD_HOST=
}
