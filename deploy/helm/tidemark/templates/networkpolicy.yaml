{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "tidemark.name" . }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2380}]
      from:
        - podSelector:
            matchLabels: {{- include "tidemark.selector" . | nindent 14 }}
    - ports: [{port: 2379}, {port: 2381}]
      from:
        # The release's own pods.
        - podSelector:
            matchLabels: {{- include "tidemark.labels" . | nindent 14 }}
        - podSelector:
            matchLabels:
              {{ include "tidemark.name" . }}-client: "true"
        {{- with .Values.networkPolicy.clientsFrom }}{{ toYaml . | nindent 8 }}{{ end }}
    {{- with .Values.networkPolicy.metricsFrom }}
    - ports: [{port: 2381}]
      from: {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
