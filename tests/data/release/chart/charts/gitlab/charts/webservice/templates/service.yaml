{{ include "service" . }}
