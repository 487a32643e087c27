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

{{- define "tidemark.scheme" -}}
{{ .Values.tls.enabled | ternary "https" "http" }}
{{- end }}

{{/* The URL of a member. Takes a list of the root context, the pod's name and the port. */}}
{{- define "tidemark.url" -}}
{{ include "tidemark.scheme" (first .) }}://{{ index . 1 }}.{{ include "tidemark.domain" (first .) }}:{{ last . }}
{{- end }}

{{/* The name of a TLS secret. Takes a list of the root context and "server" or "peer". */}}
{{- define "tidemark.tlsSecret" -}}
{{- $tls := (first .).Values.tls -}}
{{- $secret := get $tls (print (last .) "Secret") -}}
{{- if eq (empty $tls.issuerRef) (empty $secret) -}}
{{- fail "tls.enabled needs either tls.issuerRef, or both tls.serverSecret and tls.peerSecret" -}}
{{- end -}}
{{ $secret | default (printf "%s-%s-tls" (include "tidemark.name" (first .)) (last .)) }}
{{- end }}

{{/* The fields that the members' pods share with the pod of the scale-down job. */}}
{{- define "tidemark.pod" -}}
automountServiceAccountToken: false
{{- /* A service named etcd would add ETCD_* variables. */}}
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
{{- range (first .).Values.tls.enabled | ternary (rest .) list }}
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
{{- range $root.Values.tls.enabled | ternary (rest .) list }}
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
