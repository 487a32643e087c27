{{- if or .Values.backup.url .Values.restore.url }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "tidemark.name" . }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.s3.serviceAccountAnnotations }}
{{- end }}
