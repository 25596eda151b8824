# SPDX-License-Identifier: Apache-2.0
#
# Turns on the GitLabCore and GitLabSecrets reconcilers.
#
#   kubectl -n neoset-system patch deployment neoset-controller --patch-file controller-patch.yaml
spec:
  template:
    spec:
      containers:
        - name: controller
          env:
            - {name: ENABLE_BRIDGE, value: "true"}
            # Bundled charts: gitlab-VERSION.tgz files in the image.
            - {name: HELM_CHARTS, value: /charts}
            # On the journal's volume, so that a restart does not depend on the chart repository.
            - {name: DYNAMIC_CHART_CACHE_DIRECTORY, value: /var/lib/neoset/pulled-charts}
            # The key keyring.asc of the ConfigMap neoset-chart-keyring. Without it, no pulled chart is trusted.
            - {name: DYNAMIC_CHART_KEYRING, value: /etc/neoset/keyring/keyring.asc}
          resources:
            requests:
              memory: 256Mi
            limits:
              # Helm is limited to 1 GiB. A runaway template must reach that limit before the container reaches this one.
              memory: 2Gi
          volumeMounts:
            - {name: keyring, mountPath: /etc/neoset/keyring, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: keyring
          configMap: {name: neoset-chart-keyring, optional: true}
        - name: tmp
          emptyDir: {sizeLimit: 1Gi}
