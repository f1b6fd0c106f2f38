# Prometheus alert rules for the findings of the dashboard's page Now. The broker applies the thresholds and
# the mutes, and these rules say how long a finding has to last. Scrape /metrics/findings of every node in a job
# whose name begins with coney-findings, one job for each cluster; see docs/monitoring.md.
groups:
  - name: coney
    rules:
      - alert: ConeyUnreachable
        expr: max without (instance, pod) (up{job=~"coney-findings.*"}) == 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: No node reports its findings.}
      - alert: ConeyNodeDown
        expr: max without (instance, pod, severity) (coney_finding{kind="node_down"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The node {{ $labels.name }} is down."}
      - alert: ConeyMemoryAlarm
        expr: max without (instance, pod, severity) (coney_finding{kind="memory_alarm"})
        for: 0s
        labels: {severity: critical}
        annotations: {summary: "A memory alarm on {{ $labels.name }} blocks publishers."}
      - alert: ConeyDiskAlarm
        expr: max without (instance, pod, severity) (coney_finding{kind="disk_alarm"})
        for: 0s
        labels: {severity: critical}
        annotations: {summary: "A disk alarm on {{ $labels.name }} blocks publishers."}
      - alert: ConeyMemoryLow
        expr: max without (instance, pod, severity) (coney_finding{kind="memory_low"})
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The node {{ $labels.name }} is close to its memory limit."}
      - alert: ConeyDiskLow
        expr: max without (instance, pod, severity) (coney_finding{kind="disk_low"})
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.name }} is filling up."}
      - alert: ConeyLogFailing
        expr: max without (instance, pod, severity) (coney_finding{kind="log_failing"})
        for: 0s
        labels: {severity: critical}
        annotations: {summary: "The node {{ $labels.name }} cannot write to its disk."}
      - alert: ConeyStorageDamaged
        expr: max without (instance, pod, severity) (coney_finding{kind="storage_damaged"})
        for: 0s
        labels: {severity: critical}
        annotations: {summary: "The node {{ $labels.name }} has found damage in its data directory."}
      - alert: ConeyRabbitmqData
        expr: max without (instance, pod, severity) (coney_finding{kind="rabbitmq_data"})
        for: 0s
        labels: {severity: warning}
        annotations: {summary: "The node {{ $labels.name }} does not serve the data that RabbitMQ has left."}
      - alert: ConeyDescriptorsLow
        expr: max without (instance, pod, severity) (coney_finding{kind="descriptors_low"})
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The node {{ $labels.name }} is running out of file descriptors."}
      - alert: ConeyVhostLimit
        expr: max without (instance, pod, severity) (coney_finding{kind="vhost_limit"})
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The vhost {{ $labels.vhost }} is at or near its limit {{ $labels.name }}."}
      - alert: ConeyClockDiffers
        expr: max without (instance, pod, severity) (coney_finding{kind="clock_differs"})
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The clock of the node {{ $labels.name }} differs from the other nodes' clocks."}
      - alert: ConeyCertificateExpiring
        expr: max without (instance, pod, severity) (coney_finding{kind="certificate_expiring"})
        for: 0s
        labels: {severity: warning}
        annotations: {summary: "The certificate of {{ $labels.name }} has expired or expires within four weeks."}
      - alert: ConeyBackupFailed
        expr: max without (instance, pod, severity) (coney_finding{kind="backup_failed"})
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The last backup has failed or is incomplete."}
      - alert: ConeyBackupOld
        expr: max without (instance, pod, severity) (coney_finding{kind="backup_old"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The last complete backup is older than the schedule allows."}
      - alert: ConeyLoginBackendFailing
        expr: max without (instance, pod, severity) (coney_finding{kind="login_backend_failing"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The login backend {{ $labels.name }} is failing."}
      - alert: ConeyAlertsFailing
        expr: max without (instance, pod, severity) (coney_finding{kind="alerts_failing"})
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Alerts do not reach the webhook {{ $labels.name }}."}
      - alert: ConeyNoMajority
        expr: max without (instance, pod, severity) (coney_finding{kind="no_majority"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Some queues have no majority."}
      - alert: ConeyMajorityLost
        expr: max without (instance, pod, severity) (coney_finding{kind="majority_lost"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Some queues have lost their majority for good, and may have lost messages."}
      - alert: ConeyTooFewReplicas
        expr: max without (instance, pod, severity) (coney_finding{kind="too_few_replicas"})
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Some queues have fewer replicas than configured."}
      - alert: ConeyZoneVital
        expr: max without (instance, pod, severity) (coney_finding{kind="zone_vital"})
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Queues or the definitions would not survive the loss of {{ $labels.name }}."}
      - alert: ConeyReplicasDown
        expr: max without (instance, pod, severity) (coney_finding{kind="replicas_down"})
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Some queues lack their replica on {{ $labels.name }}."}
      - alert: ConeyReplicasLagging
        expr: max without (instance, pod, severity) (coney_finding{kind="replicas_lagging"})
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The replicas on {{ $labels.name }} have not caught up."}
      - alert: ConeyUnroutable
        expr: max without (instance, pod, severity) (coney_finding{kind="unroutable"})
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Messages to the exchange {{ $labels.name }} in {{ $labels.vhost }} match no queue."}
      - alert: ConeyQueueDown
        expr: max without (instance, pod, severity) (coney_finding{kind="queue_down"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The queue {{ $labels.name }} in {{ $labels.vhost }} is down."}
      - alert: ConeyQueuePaused
        expr: max without (instance, pod, severity) (coney_finding{kind="queue_paused"})
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The queue {{ $labels.name }} in {{ $labels.vhost }} has a backlog and is paused."}
      - alert: ConeyNoConsumers
        expr: max without (instance, pod, severity) (coney_finding{kind="no_consumers"})
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The queue {{ $labels.name }} in {{ $labels.vhost }} has a backlog and no consumers."}
      - alert: ConeyConsumerTimeout
        expr: max without (instance, pod, severity) (coney_finding{kind="consumer_timeout"})
        for: 0s
        labels: {severity: critical}
        annotations: {summary: "A consumer of {{ $labels.name }} in {{ $labels.vhost }} is about to time out."}
      - alert: ConeyNotAcknowledging
        expr: max without (instance, pod, severity) (coney_finding{kind="not_acknowledging"})
        for: 0s
        labels: {severity: critical}
        annotations: {summary: "The consumers of {{ $labels.name }} in {{ $labels.vhost }} acknowledge nothing."}
      - alert: ConeyGroupStuck
        expr: max without (instance, pod, severity) (coney_finding{kind="group_stuck"})
        for: 0s
        labels: {severity: critical}
        annotations: {summary: "A message group of {{ $labels.name }} in {{ $labels.vhost }} is stuck."}
      - alert: ConeyDeliveryIndexFull
        expr: max without (instance, pod, severity) (coney_finding{kind="delivery_index_full"})
        for: 0s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.name }} in {{ $labels.vhost }} lacks the memory for more groups and delivery times."}
      - alert: ConeyMessageHeld
        expr: max without (instance, pod, severity) (coney_finding{kind="message_held"})
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A message of {{ $labels.name }} in {{ $labels.vhost }} has been unacknowledged for a long time."}
      - alert: ConeyConsumersSlow
        expr: max without (instance, pod, severity) (coney_finding{kind="consumers_slow"})
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The consumers of {{ $labels.name }} in {{ $labels.vhost }} are not keeping up."}
      - alert: ConeyDeadLettering
        expr: max without (instance, pod, severity) (coney_finding{kind="dead_lettering"})
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "The queue {{ $labels.name }} in {{ $labels.vhost }} is dead-lettering messages."}
      - alert: ConeyDeadLetters
        expr: max without (instance, pod, severity) (coney_finding{kind="dead_letters"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Failed messages are waiting in {{ $labels.name }} in {{ $labels.vhost }}."}
      - alert: ConeyQueueTooLong
        expr: max without (instance, pod, severity) (coney_finding{kind="queue_too_long"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The queue {{ $labels.name }} in {{ $labels.vhost }} is longer than its threshold."}
      - alert: ConeyMessageTooOld
        expr: max without (instance, pod, severity) (coney_finding{kind="message_too_old"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Messages wait too long in {{ $labels.name }} in {{ $labels.vhost }}."}
      - alert: ConeyTooFewConsumers
        expr: max without (instance, pod, severity) (coney_finding{kind="too_few_consumers"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The queue {{ $labels.name }} in {{ $labels.vhost }} has too few consumers."}
      - alert: ConeyMoreQueues
        expr: max without (instance, pod, severity) (coney_finding{kind="more_queues"})
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "More queues need attention than can be listed."}
      - alert: ConeyRetentionNear
        expr: max without (instance, pod, severity) (coney_finding{kind="retention_near"})
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A consumer of the stream {{ $labels.name }} in {{ $labels.vhost }} is about to lose messages to retention."}
      - alert: ConeyRetentionLoss
        expr: max without (instance, pod, severity) (coney_finding{kind="retention_loss"})
        labels: {severity: warning}
        annotations: {summary: "A consumer of the stream {{ $labels.name }} in {{ $labels.vhost }} has lost messages to retention."}
