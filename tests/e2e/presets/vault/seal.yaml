# A second Vault unseals the members, in place of a cloud's key service.
apiVersion: v1
kind: Pod
metadata: {name: seal, labels: {app: seal}}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: vault
      image: DATABASE_IMAGE
      command: [vault, server, -dev, -dev-root-token-id=test-token, "-dev-listen-address=0.0.0.0:8200", -dev-no-store-token]
      env: [{name: VAULT_ADDR, value: "http://127.0.0.1:8200"}, {name: VAULT_TOKEN, value: test-token}]
---
{apiVersion: v1, kind: Service, metadata: {name: seal}, spec: {selector: {app: seal}, ports: [{port: 8200}]}}
