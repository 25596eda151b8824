# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: neoset
description: A controller for stateful workloads that updates pods in place and journals each change
# The version of the programs, the package and the image too; tools/version reads it.
version: &version 0.14.0
appVersion: *version
kubeVersion: ">=1.30.0-0"
