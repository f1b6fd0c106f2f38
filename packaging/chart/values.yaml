# The image that packaging/Dockerfile builds, in a registry that the cluster can reach.
image: coney

# Use an odd number. Before you lower it, see "Replacing or removing a node" in docs/kubernetes.md.
replicas: 3

# An existing Secret with the keys `username` and `password` for the first user, and `cookie`, a long
# random string that the nodes share.
secretName: coney

# Protocols beside AMQP 0-9-1. One that is enabled gets its port in the pods and in the Service.
protocols:
  mqtt: {enabled: false, port: 1883}
  stomp: {enabled: false, port: 61613}
  webMqtt: {enabled: false, port: 15675}
  webStomp: {enabled: false, port: 15674}
  # Each pod advertises its own name in the cluster's DNS. For clients outside of Kubernetes, set
  # stream.advertised_host in `config`.
  stream: {enabled: false, port: 5552}

# Spreads the pods and the replicas of each queue over zones. A node learns its zone from this label of
# its pod, which Kubernetes copies from the machine since version 1.35.
zones:
  enabled: false
  label: topology.kubernetes.io/zone

# Starts a new cluster from a backup. All pods mount the claim, and `path` is the backup's directory in it.
restore:
  claimName: ""
  path: ""

# Further lines of rabbitmq.conf.
config: ""

storage:
  size: 20Gi
  className: ""

# The memory alarm follows the memory limit.
resources:
  requests:
    cpu: "1"
    memory: 1Gi
  limits:
    memory: 1Gi

# How long a stopping pod waits until its queues can do without it.
drainSeconds: 600
