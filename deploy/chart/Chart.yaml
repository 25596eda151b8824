# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: neoset
description: A controller for stateful workloads that updates pods in place and journals each change
version: 0.1.0
kubeVersion: ">=1.30.0-0"
