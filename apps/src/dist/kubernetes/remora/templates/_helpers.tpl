{{/* The labels of all objects of a group. */}}
{{- define "remora.labels" -}}
app.kubernetes.io/name: remora
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "remora.image" -}}
{{ required "set image to the image that you have built from Containerfile" .Values.image }}
{{- end }}

{{/* The settings that all pods have. No pod talks to Kubernetes. */}}
{{- define "remora.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
securityContext: {{ toJson .Values.podSecurityContext }}
{{- end }}

{{- define "remora.container" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}
