# SPDX-License-Identifier: Apache-2.0
#
# A patch that teaches Argo CD the health and the actions of a NeoSet. See docs/reference/gitops.md.
# Do not apply it: that would replace your other settings.
#
#     kubectl patch configmap argocd-cm -n argocd --patch-file argocd-cm.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.apps.neo.io_NeoSet: |
    if obj.status == nil or obj.status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for neoset-controller"}
    end
    local health = {status = "Progressing", message = obj.status.message}
    for _, condition in ipairs(obj.status.conditions or {}) do
      if condition.type == "Stalled" and condition.status == "True" then
        health.status = "Degraded"
      elseif condition.type == "Ready" and condition.status == "True" then
        health.status = "Healthy"
      elseif condition.type == "Ready" and condition.reason == "Paused" then
        health.status = "Suspended"
      elseif condition.type == "Ready" and condition.reason == "AwaitingTurn" and (obj.status.turn or {}).rule == "Held" then
        health.status = "Suspended"
      end
    end
    return health
  resource.customizations.actions.apps.neo.io_NeoSet: |
    discovery.lua: |
      local paused = obj.spec.updateStrategy.pause == true
      return {
        restart = {disabled = false},
        scale = {params = {{name = "replicas"}}},
        pause = {disabled = paused},
        resume = {disabled = not paused},
      }
    definitions:
      - name: restart
        action.lua: |
          local os = require("os")
          local template = obj.spec.template
          template.metadata.annotations = template.metadata.annotations or {}
          template.metadata.annotations["kubectl.kubernetes.io/restartedAt"] = os.date("!%Y-%m-%dT%XZ")
          return obj
      - name: scale
        action.lua: |
          local replicas = tonumber(actionParams["replicas"] or "")
          if replicas == nil or replicas < 0 or replicas % 1 ~= 0 then
            error("replicas must be a whole number, 0 or more", 0)
          end
          obj.spec.replicas = replicas
          return obj
      - name: pause
        action.lua: |
          obj.spec.updateStrategy.pause = true
          return obj
      - name: resume
        action.lua: |
          obj.spec.updateStrategy.pause = false
          return obj
