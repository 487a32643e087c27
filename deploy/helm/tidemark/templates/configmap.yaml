{{- /* Outside the pod template, so that scaling restarts no member. */ -}}
{{- $members := list }}
{{- range until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" (include "tidemark.name" $) . }}
{{- $members = append $members (printf "%s=%s" $pod (include "tidemark.url" (list $ $pod 2380))) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tidemark.name" . }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
data:
  initial-cluster: {{ join "," $members | quote }}
