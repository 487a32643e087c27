{{- if .Values.metrics.serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "tidemark.name" . }}
  labels: {{ merge (include "tidemark.labels" . | fromYaml) .Values.metrics.labels | toJson }}
spec:
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
  endpoints:
    - port: metrics
      relabelings:
        # etcd's own dashboards and alerts select jobs whose name contains "etcd".
        - {action: replace, targetLabel: job, replacement: {{ include "tidemark.name" . }}-etcd}
{{- end }}
{{- if .Values.metrics.prometheusRule }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "tidemark.name" . }}
  labels: {{ merge (include "tidemark.labels" . | fromYaml) .Values.metrics.labels | toJson }}
spec: {{- .Files.Get "alerts.yaml" | nindent 2 }}
{{- end }}
