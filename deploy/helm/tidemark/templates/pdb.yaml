apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "tidemark.name" . }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "tidemark.selector" . | nindent 6 }}
