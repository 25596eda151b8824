# SPDX-License-Identifier: Apache-2.0
#
# The headless Service that example.yaml names: mysql-0.mysql-headless and so on are its pods.
apiVersion: v1
kind: Service
metadata:
  name: mysql-headless
spec:
  clusterIP: None
  # A pod is not Ready during its update. Keep its DNS name so that replicas can still find each other.
  publishNotReadyAddresses: true
  selector:
    app: mysql
  ports:
    - name: mysql
      port: 3306
