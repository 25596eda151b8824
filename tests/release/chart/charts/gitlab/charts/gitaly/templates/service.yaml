{{ include "service" . }}
  clusterIP: None
