{{ include "rails.deployment" . }}
