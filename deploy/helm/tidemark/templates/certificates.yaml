{{- $name := include "tidemark.name" . }}
{{- range $.Values.tls.enabled | ternary (list "server" "peer") (list "peer") }}
{{- if and $.Values.tls.issuerRef (not (get $.Values.tls (print . "Secret"))) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ . }}
  labels: {{- include "tidemark.labels" $ | nindent 4 }}
spec:
  secretName: {{ include "tidemark.tlsSecret" (list $ .) }}
  issuerRef: {{ toJson $.Values.tls.issuerRef }}
  commonName: {{ $name }}-{{ . }}
  usages: [digital signature, key encipherment, server auth, client auth]
  dnsNames:
    - "*.{{ include "tidemark.domain" $ }}"
    {{- if eq . "server" }}
    - localhost
    - {{ $name }}
    - {{ $name }}.{{ $.Release.Namespace }}
    - {{ $name }}.{{ $.Release.Namespace }}.svc
    - {{ $name }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
  ipAddresses: [127.0.0.1]
    {{- end }}
{{- end }}
{{- end }}
