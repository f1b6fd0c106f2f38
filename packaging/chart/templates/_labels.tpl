{{- define "coney.labels" -}}
app.kubernetes.io/name: coney
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}
