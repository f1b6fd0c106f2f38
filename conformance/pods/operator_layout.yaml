# The mounts, variables, keys, probes and hooks that RabbitMQ's cluster operator gives its pods. No
# operator wrote this file: it restates how version 06cda8e8 lays out a cluster. REPLICAS is replaced.
kind: Secret
metadata: {name: orders-erlang-cookie}
stringData:
  .erlang.cookie: a-cookie-for-the-pods-of-this-test
---
kind: Secret
metadata: {name: orders-default-user}
stringData:
  default_user.conf: |
    default_user = admin
    default_pass = password
---
kind: ConfigMap
metadata: {name: orders-server-conf}
data:
  enabled_plugins: "[rabbitmq_peer_discovery_k8s,rabbitmq_prometheus,rabbitmq_management]."
  defaults.conf: |
    queue_master_locator = min-masters
    disk_free_limit.absolute = 100MB
    cluster_partition_handling = pause_minority
    cluster_formation.peer_discovery_backend = rabbit_peer_discovery_k8s
    cluster_formation.k8s.host = kubernetes.default
    cluster_formation.k8s.address_type = hostname
    cluster_formation.target_cluster_size_hint = REPLICAS
    cluster_name = orders
    auth_mechanisms.1 = PLAIN
    auth_mechanisms.2 = AMQPLAIN
    log.console = true
  user.conf: |
    total_memory_available_override_value = 1717986919
---
kind: StatefulSet
metadata: {name: orders-server}
spec:
  serviceName: orders-nodes
  replicas: REPLICAS
  podManagementPolicy: Parallel
  volumeClaimTemplates:
    - metadata: {name: persistence}
  template:
    spec:
      securityContext: {runAsUser: 999}
      volumes:
        - {name: home, emptyDir: {}}
        - {name: plugins, emptyDir: {}}
        - {name: conf, configMap: {name: orders-server-conf}}
        - {name: cookie, secret: {secretName: orders-erlang-cookie}}
        - {name: user, secret: {secretName: orders-default-user}}
      initContainers:
        - command:
            - sh
            - -ec
            - |
              cp /tmp/cookie/.erlang.cookie /var/lib/rabbitmq/
              chmod 600 /var/lib/rabbitmq/.erlang.cookie
              cp /tmp/conf/enabled_plugins /operator/
              sed s/default_// /tmp/user/default_user.conf >/var/lib/rabbitmq/.rabbitmqadmin.conf
              sleep 0
          volumeMounts:
            - {name: home, mountPath: /var/lib/rabbitmq}
            - {name: persistence, mountPath: /var/lib/rabbitmq/mnesia}
            - {name: plugins, mountPath: /operator}
            - {name: conf, mountPath: /tmp/conf}
            - {name: cookie, mountPath: /tmp/cookie}
            - {name: user, mountPath: /tmp/user}
      containers:
        - env:
            - {name: MY_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: MY_POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: K8S_SERVICE_NAME, value: orders-nodes}
            - {name: K8S_HOSTNAME_SUFFIX, value: .$(K8S_SERVICE_NAME).$(MY_POD_NAMESPACE)}
            - {name: RABBITMQ_ENABLED_PLUGINS_FILE, value: /operator/enabled_plugins}
            - {name: RABBITMQ_USE_LONGNAME, value: "true"}
            - {name: RABBITMQ_NODENAME, value: rabbit@$(MY_POD_NAME)$(K8S_HOSTNAME_SUFFIX)}
          volumeMounts:
            - {name: home, mountPath: /var/lib/rabbitmq}
            - {name: persistence, mountPath: /var/lib/rabbitmq/mnesia}
            - {name: plugins, mountPath: /operator}
            - {name: conf, mountPath: /etc/rabbitmq/conf.d/10-operatorDefaults.conf, subPath: defaults.conf}
            - {name: user, mountPath: /etc/rabbitmq/conf.d/11-default_user.conf, subPath: default_user.conf}
            - {name: conf, mountPath: /etc/rabbitmq/conf.d/90-userDefinedConfiguration.conf, subPath: user.conf}
          startupProbe:
            httpGet: {port: 15672, path: /api/health/checks/reached-target-cluster-size}
          readinessProbe:
            tcpSocket: {port: 5672}
          lifecycle:
            preStop:
              exec:
                command:
                  - /bin/bash
                  - -ec
                  - |
                    rabbitmq-upgrade await_online_quorum_plus_one -t 60
                    rabbitmq-upgrade await_online_synchronized_mirror -t 60
                    rabbitmq-upgrade drain -t 60
