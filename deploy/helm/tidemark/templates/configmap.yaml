{{- /*
Outside the pod template, so that scaling restarts no member. The record job adds the keys "members", "formed*" and
"recovered-*". The chart must never render those: Helm then leaves them alone in upgrades and rollbacks.
*/ -}}
{{- $name := include "tidemark.name" . }}
{{- $size := .Values.replicas | default (dig "data" "members" 3 (lookup "v1" "ConfigMap" .Release.Namespace $name)) }}
{{- $members := list }}
{{- range until (int $size) }}
{{- $pod := printf "%s-%d" $name . }}
{{- $members = append $members (printf "%s=%s" $pod (include "tidemark.url" (list $ $pod 2380))) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
data:
  initial-cluster: {{ join "," $members | quote }}
  # The next upgrade or rollback compares its settings with these.
  replicas: {{ quote .Values.replicas }}
  peer-secret: {{ include "tidemark.tlsSecret" (list . "peer") | quote }}
  awaits-formed: {{ include "tidemark.formedKey" . | quote }}
  awaits-recovered: {{ include "tidemark.recoveredKey" . | quote }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-defaults
  labels: {{- include "tidemark.labels" . | nindent 4 }}
data:
  # Applies until the record job has run.
  ETCD_INITIAL_CLUSTER_STATE: new
