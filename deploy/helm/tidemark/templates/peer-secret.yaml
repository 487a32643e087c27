{{- /* The CA signs this one certificate, and its key is discarded. Nothing renews it, so it is valid for 100 years. */ -}}
{{- $secret := printf "%s-peer-generated" (include "tidemark.name" .) }}
{{- if eq $secret (include "tidemark.tlsSecret" (list . "peer")) }}
{{- $current := lookup "v1" "Secret" .Release.Namespace $secret }}
{{- $data := $current.data }}
{{- $host := print "*." (include "tidemark.domain" .) }}
{{- if ne $host (dig "metadata" "annotations" "dns-name" $host $current) }}
{{- fail (printf "the certificate in the secret %s is not valid for %s; delete the secret to have another one generated" $secret $host) }}
{{- end }}
{{- if not $data }}
{{- $ca := genCA (print (include "tidemark.name" .) "-peer-ca") 36500 }}
{{- $peer := genSignedCert (print (include "tidemark.name" .) "-peer") nil (list $host) 36500 $ca }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $peer.Cert) "tls.key" (b64enc $peer.Key) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  labels: {{- include "tidemark.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    dns-name: {{ quote $host }}
type: kubernetes.io/tls
# A tool that renders the chart without access to Kubernetes generates another CA each time.
# Kubernetes then rejects the change, which would otherwise reach the members one by one and partition them.
immutable: true
data: {{ toJson $data }}
{{- end }}
