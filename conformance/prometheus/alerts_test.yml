rule_files: [../../packaging/alerts.yml]
tests:
  - name: a finding that two nodes report is one alert, even while its severity changes
    interval: 1m
    input_series:
      - series: 'coney_finding{instance="a",kind="no_consumers",severity="warning",vhost="/",name="orders"}'
        values: 1x10
      - series: 'coney_finding{instance="b",kind="no_consumers",severity="critical",vhost="/",name="orders"}'
        values: 1x10
    alert_rule_test:
      - {eval_time: 2m, alertname: ConeyNoConsumers, exp_alerts: []}
      - eval_time: 6m
        alertname: ConeyNoConsumers
        exp_alerts:
          - exp_labels: {kind: no_consumers, severity: warning, vhost: /, name: orders}
            exp_annotations: {summary: The queue orders in / has a backlog and no consumers.}
  - name: a cluster whose nodes are all silent is noticed
    interval: 1m
    input_series:
      - series: 'up{instance="a",job="coney-findings"}'
        values: 0x10
    alert_rule_test:
      - eval_time: 3m
        alertname: ConeyUnreachable
        exp_alerts:
          - exp_labels: {job: coney-findings, severity: critical}
            exp_annotations: {summary: No node reports its findings.}
