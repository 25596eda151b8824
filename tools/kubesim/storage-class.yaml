# SPDX-License-Identifier: Apache-2.0
# A default class for `kubesim --volumes`, which plays any provisioner. Of no use on a real cluster.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: simulated
  annotations:
    storageclass.kubernetes.io/is-default-class: "true"
provisioner: kubesim.neo.io/volumes
allowVolumeExpansion: true
