{{/* Rejects values that contradict each other. */}}
{{- define "tidemark.validateValues" -}}
{{- $v := .Values }}
{{- if and (not $v.tls.enabled) (or $v.tls.serverSecret $v.tls.clientCertAuth) }}
{{- fail "tls.serverSecret and tls.clientCertAuth have no effect without tls.enabled=true" }}
{{- end }}
{{- if and $v.tls.enabled (not (or $v.tls.issuerRef $v.tls.serverSecret)) }}
{{- fail "tls.enabled needs either tls.issuerRef or tls.serverSecret" }}
{{- end }}
{{- if and (not $v.restore.url) (or $v.restore.timeline $v.restore.toRevision $v.restore.keySecret) }}
{{- fail "the restore settings have no effect without restore.url" }}
{{- end }}
{{- if and (not $v.backup.url) $v.backup.keySecret }}
{{- fail "backup.keySecret has no effect without backup.url" }}
{{- end }}
{{- if ne (empty $v.import.volume) (empty $v.import.path) }}
{{- fail "set both import.volume and import.path, or neither" }}
{{- end }}
{{- if gt (list $v.bootstrap $v.import.path $v.restore.url | compact | len) 1 }}
{{- fail "set only one of bootstrap, import and restore; remove the one that has been used" }}
{{- end }}
{{- if ne (empty $v.recovery.pod) (empty $v.recovery.id) }}
{{- fail "set both recovery.pod and recovery.id, or neither" }}
{{- end }}
{{- $pods := list }}
{{- range until (int $v.replicas | default 5) }}
{{- $pods = append $pods (printf "%s-%d" (include "tidemark.name" $) .) }}
{{- end }}
{{- if and $v.recovery.pod (not (has $v.recovery.pod $pods)) }}
{{- fail (print "recovery.pod must be one of " (join ", " $pods)) }}
{{- end }}
{{- if and (not $v.replicas) (eq $v.persistence.whenScaled "Delete") }}
{{- fail "replicas=0 would delete all data; set persistence.whenScaled=Retain" }}
{{- end }}
{{- end }}

{{/* Rejects changes that the installed release cannot make safely. Without access to Kubernetes, it rejects nothing. */}}
{{- define "tidemark.validateChange" -}}
{{- $name := include "tidemark.name" . }}
{{- $state := (lookup "v1" "ConfigMap" .Release.Namespace $name).data | default dict }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int }}
{{- $members := int $state.members }}
{{- $replicas := int .Values.replicas }}
{{- $stop := "stop the pods with replicas=0 first, and wait until they are gone" }}

{{- $old := get $state "initial-cluster" | splitList "," | first | splitList "=" | last }}
{{- $new := include "tidemark.url" (list . (print $name "-0") 2380) }}
{{- if and $old (ne $old $new) (or $members (not (hasPrefix "https:" $old))) }}
{{- fail (printf "the peer URL %s would become %s; install a new release, and restore a backup into it" $old $new) }}
{{- end }}

{{- if and $replicas (lt $replicas $members) (le (mul 2 $running) $members) }}
{{- fail (printf "the stopped cluster has %d members, and must run to remove any: set replicas=%d first" $members $members) }}
{{- end }}

{{- $formed := include "tidemark.formedKey" . }}
{{- $creates := and (ne $formed (get $state "awaits-formed")) (not (hasKey $state $formed)) }}
{{- $recovered := include "tidemark.recoveredKey" . }}
{{- $recovers := and $recovered (ne $recovered (get $state "awaits-recovered")) (not (hasKey $state $recovered)) }}
{{- if and $running $replicas }}
{{- /* A rollout stops at the first updated pod that is not ready, so it would apply these changes to one pod only. */}}
{{- if and $members $creates }}
{{- fail (print "bootstrap, import and restore create a new cluster: " $stop) }}
{{- end }}
{{- if $recovers }}
{{- fail (print "a recovery removes all other members: " $stop) }}
{{- end }}
{{- if and $members (ne (get $state "peer-secret") (include "tidemark.tlsSecret" (list . "peer"))) }}
{{- fail (printf "members with the new peer certificate could not reach the others: keep tls.peerSecret=%s, or %s" (get $state "peer-secret") $stop) }}
{{- end }}
{{- end }}

{{- if and $creates (or .Values.import.volume .Values.restore.url) }}
{{- range until 5 }}
{{- $claim := printf "data-%s-%d" $name . }}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim }}
{{- fail (printf "an import or a restore needs a release without volumes, but the claim %s exists; delete it, or remove those settings" $claim) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
