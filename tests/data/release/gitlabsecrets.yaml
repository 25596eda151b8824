# SPDX-License-Identifier: Apache-2.0
# Every generator, with the key sizes that the GitLab chart uses.
apiVersion: apps.gitlab.com/v2alpha1
kind: GitLabSecrets
metadata:
  name: gitlab
  labels: {release: gitlab}
spec:
  secrets:
    - name: tokens
      generators:
        - {type: random, key: token, charset: alphanumeric, length: 64}
        - {type: bytes, key: unseal, length: 32, encoding: base64, persistent: true}
        - {type: static, key: empty, value: ""}
        - {type: rsa, key: signing.pem, bits: 2048}
    - name: registry
      generators:
        - {type: x509, commonName: gitlab-issuer, bits: 4096, days: 3650, certKey: auth.crt, keyKey: auth.key}
    - name: host-keys
      generators:
        - {type: sshHostKeys}
    - name: rails
      generators:
        - type: railsSecrets
          key: secrets.yml
          env: production
          fields:
            - {path: db_key_base, shape: scalar, charset: hex, length: 128}
            - {path: openid_connect_signing_key, shape: pem, bits: 2048}
            - {path: active_record_encryption_primary_key, shape: list, charset: alphanumeric, length: 32}
  certificates:
    - authority: {commonName: Test CA, organization: test, organizationalUnit: gitlab, algorithm: rsa, keySize: 4096}
      domain: example.com
      caDays: 3650
      certDays: 365
      tlsSecret: rsa-tls
      caSecret: rsa-ca
      caKey: ca.pem
      chainSecret: rsa-chain
      chainKey: chain.pem
    - authority: {algorithm: ecdsa, keySize: 384}
      domain: example.com
      certDays: 365
      tlsSecret: ecdsa-tls
      caSecret: ecdsa-ca
      caKey: ca.pem
      chainSecret: ecdsa-chain
      chainKey: chain.pem
