# SPDX-License-Identifier: Apache-2.0
#
# `neosetctl convert` as a post-renderer for Helm 4; see docs/reference/convert.md. neosetctl must be on PATH.
apiVersion: v1
type: postrenderer/v1
name: neoset
version: 1.0.0
runtime: subprocess
runtimeConfig:
  platformCommand:
    - command: neosetctl
      args: [convert]
