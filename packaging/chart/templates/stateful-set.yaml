apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "coney.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # A node is ready only once a majority runs.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "coney.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "coney.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ .Values.config | sha256sum | quote }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 120 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "coney.labels" . | nindent 14 }}
        {{- if .Values.zones.enabled }}
        - maxSkew: 1
          topologyKey: {{ .Values.zones.label | quote }}
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "coney.labels" . | nindent 14 }}
        {{- end }}
      containers:
        - name: coney
          image: {{ .Values.image | quote }}
          {{- if .Values.restore.claimName }}
          args: [coney, --restore, {{ printf "/backup/%s" .Values.restore.path | clean | quote }}]
          {{- end }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          ports:
            - {name: amqp, containerPort: 5672}
            - {name: management, containerPort: 15672}
            - {name: prometheus, containerPort: 15692}
            {{- range $name, $protocol := .Values.protocols }}
            {{- if $protocol.enabled }}
            - {name: {{ kebabcase $name }}, containerPort: {{ $protocol.port }}}
            {{- end }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: RABBITMQ_NODENAME
              value: rabbit@$(POD_NAME).{{ .Release.Name }}-nodes.{{ .Release.Namespace }}
            - name: RABBITMQ_ERLANG_COOKIE
              valueFrom: {secretKeyRef: {name: {{ .Values.secretName | quote }}, key: cookie}}
            - name: RABBITMQ_DEFAULT_USER
              valueFrom: {secretKeyRef: {name: {{ .Values.secretName | quote }}, key: username}}
            - name: RABBITMQ_DEFAULT_PASS
              valueFrom: {secretKeyRef: {name: {{ .Values.secretName | quote }}, key: password}}
            {{- if .Values.zones.enabled }}
            - {name: CONEY_QUORUM_QUEUE_MEMBER_PLACEMENT_TAG, value: zone}
            - name: CONEY_NODE_TAGS_ZONE
              valueFrom: {fieldRef: {fieldPath: {{ printf "metadata.labels['%s']" .Values.zones.label | quote }}}}
            {{- end }}
          readinessProbe:
            httpGet: {port: 15672, path: /api/health/checks/ready-to-serve-clients}
            periodSeconds: 5
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - coneyctl await_online_quorum_plus_one -t {{ .Values.drainSeconds }}; coneyctl drain
          volumeMounts:
            - {name: data, mountPath: /var/lib/rabbitmq}
            - {name: config, mountPath: /etc/rabbitmq/conf.d/20-chart.conf, subPath: 20-chart.conf}
            {{- if .Values.restore.claimName }}
            - {name: backup, mountPath: /backup, readOnly: true}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ .Release.Name }}-config}
        {{- with .Values.restore.claimName }}
        - name: backup
          persistentVolumeClaim: {claimName: {{ . | quote }}, readOnly: true}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
