{{/* Short enough for the suffixes of pods, jobs and controller revisions. */}}
{{- define "tidemark.name" -}}
{{- $name := contains "tidemark" .Release.Name | ternary .Release.Name (print .Release.Name "-tidemark") -}}
{{- .Values.fullnameOverride | default $name | trunc 45 | trimSuffix "-" -}}
{{- end }}

{{- define "tidemark.labels" -}}
app.kubernetes.io/name: tidemark
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "tidemark.selector" -}}
{{ include "tidemark.labels" . }}
app.kubernetes.io/component: member
{{- end }}

{{/* The domain of the members' DNS names. */}}
{{- define "tidemark.domain" -}}
{{ include "tidemark.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The scheme of the client URLs. */}}
{{- define "tidemark.scheme" -}}
{{ .Values.tls.enabled | ternary "https" "http" }}
{{- end }}

{{/* The URL of a member. Takes a list of the root context, the pod's name and the port. Peers always use TLS. */}}
{{- define "tidemark.url" -}}
{{- $scheme := get (dict "2379" (include "tidemark.scheme" (first .)) "2380" "https" "2381" "http") (toString (last .)) -}}
{{ $scheme }}://{{ index . 1 }}.{{ include "tidemark.domain" (first .) }}:{{ last . }}
{{- end }}

{{/* The name of a TLS secret. Takes a list of the root context and "server" or "peer". */}}
{{- define "tidemark.tlsSecret" -}}
{{- $tls := (first .).Values.tls -}}
{{- $suffix := empty $tls.issuerRef | ternary "generated" "tls" -}}
{{ get $tls (print (last .) "Secret") | default (printf "%s-%s-%s" (include "tidemark.name" (first .)) (last .) $suffix) }}
{{- end }}

{{/* A value as text. Unlike toString, it gives the same text for a large number from --set and from --reuse-values. */}}
{{- define "tidemark.text" -}}
{{ toJson . | trimAll "\"" }}
{{- end }}

{{/*
The ConfigMap key in which the record job notes that a cluster has served under the current settings for creating
one. While the key is absent, members without data may create a cluster. Each setting therefore works once.
*/}}
{{- define "tidemark.formedKey" -}}
{{- $v := .Values -}}
{{- if $v.restore.url -}}
formed-restore-{{ list $v.restore.url $v.restore.timeline (int64 $v.restore.toRevision) | toJson | sha256sum | trunc 12 }}
{{- else if $v.import.volume -}}
formed-import-{{ toJson $v.import | sha256sum | trunc 12 }}
{{- else if $v.bootstrap -}}
formed-bootstrap-{{ include "tidemark.text" $v.bootstrap | sha256sum | trunc 12 }}
{{- else -}}
formed
{{- end -}}
{{- end }}

{{/* The same for a recovery from quorum loss. Empty if none is requested. */}}
{{- define "tidemark.recoveredKey" -}}
{{- with .Values.recovery -}}
{{- if .pod -}}
recovered-{{ print .pod "/" (include "tidemark.text" .id) | sha256sum | trunc 12 }}
{{- end -}}
{{- end -}}
{{- end }}

{{/* The variables that say which cluster a member without data belongs to, and whether it may create it. */}}
{{- define "tidemark.clusterEnv" -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: ETCD_INITIAL_CLUSTER
  valueFrom:
    configMapKeyRef:
      name: {{ include "tidemark.name" . }}
      key: initial-cluster
# "existing" once the key exists. The kubelet reads it at each start of the container.
- name: ETCD_INITIAL_CLUSTER_STATE
  valueFrom:
    configMapKeyRef:
      name: {{ include "tidemark.name" . }}
      key: {{ include "tidemark.formedKey" . }}
      optional: true
{{- end }}

{{/* The flags that a member shares with the import of a snapshot. */}}
{{- define "tidemark.memberFlags" -}}
- --name=$(POD_NAME)
- --data-dir=/var/lib/etcd/data
- --initial-cluster-token={{ .Release.Namespace }}/{{ include "tidemark.name" . }}
- --initial-advertise-peer-urls={{ include "tidemark.url" (list . "$(POD_NAME)" 2380) }}
{{- end }}

{{/* The fields that the members' pods share with the pods of the jobs. */}}
{{- define "tidemark.pod" -}}
{{- /* A service named etcd would add ETCD_* variables. */ -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{- define "tidemark.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{/* These two take a list of the root context and the TLS secrets to mount: "server", "peer" or both. */}}
{{- define "tidemark.mounts" -}}
- {name: tmp, mountPath: /tmp}
{{- range (first .).Values.tls.enabled | ternary (rest .) (without (rest .) "server") }}
- {name: {{ . }}-tls, mountPath: /etc/tidemark/{{ . }}, readOnly: true}
{{- end }}
{{- if (first .).Values.auth.rootPasswordSecret }}
- {name: auth, mountPath: /etc/tidemark/auth, readOnly: true}
{{- end }}
{{- end }}

{{- define "tidemark.volumes" -}}
{{- $root := first . -}}
- name: tmp
  emptyDir: {}
{{- range $root.Values.tls.enabled | ternary (rest .) (without (rest .) "server") }}
- name: {{ . }}-tls
  secret:
    secretName: {{ include "tidemark.tlsSecret" (list $root .) }}
{{- end }}
{{- with $root.Values.auth.rootPasswordSecret }}
- name: auth
  secret:
    secretName: {{ . }}
    items:
      - {key: {{ quote $root.Values.auth.rootPasswordKey }}, path: password}
{{- end }}
{{- end }}

{{/* The bumpRevision of a block of values. A billion was the default of 0.5.0, which --reuse-values keeps. */}}
{{- define "tidemark.bumpRevision" -}}
{{- $bump := dig "bumpRevision" "auto" . -}}
{{- if or (eq (toString $bump) "auto") (eq (int64 $bump) 1000000000) -}}
auto
{{- else -}}
{{ int64 $bump }}
{{- end -}}
{{- end }}
