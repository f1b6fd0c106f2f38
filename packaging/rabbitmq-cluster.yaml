# A cluster for RabbitMQ's cluster operator. Only the image differs from a RabbitMQ cluster.
apiVersion: rabbitmq.com/v1beta1
kind: RabbitmqCluster
metadata:
  name: orders
spec:
  image: registry.example/coney:0.4.0
  replicas: 3
  persistence:
    storage: 20Gi
  rabbitmq:
    # A first pod that has lost its volume then never starts a second cluster.
    additionalConfig: |
      cluster_formation.discovery_retry_limit = unlimited
