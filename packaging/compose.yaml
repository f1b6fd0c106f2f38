# Three nodes that form one cluster. See docs/kubernetes.md.
#
#   COOKIE=$(openssl rand -hex 20) PASSWORD=... docker compose -f packaging/compose.yaml up
x-node: &node
  image: coney
  read_only: true
  restart: unless-stopped
  stop_grace_period: 1m
  environment: &environment
    RABBITMQ_ERLANG_COOKIE: ${COOKIE:?set COOKIE to a long random string, and keep it}
    RABBITMQ_DEFAULT_USER: admin
    RABBITMQ_DEFAULT_PASS: ${PASSWORD:?set PASSWORD for the user admin}
    CONEY_CLUSTER_FORMATION_CLASSIC_CONFIG_NODES_1: rabbit@one
    CONEY_CLUSTER_FORMATION_CLASSIC_CONFIG_NODES_2: rabbit@two
    CONEY_CLUSTER_FORMATION_CLASSIC_CONFIG_NODES_3: rabbit@three
    CONEY_CLUSTER_FORMATION_DISCOVERY_RETRY_LIMIT: unlimited
    CONEY_MQTT_ENABLED: "true"
    CONEY_STOMP_ENABLED: "true"
    CONEY_WEB_MQTT_ENABLED: "true"
    CONEY_WEB_STOMP_ENABLED: "true"
    CONEY_STREAM_ENABLED: "true"
    # Stream clients are told to connect to this host, at each node's published port.
    CONEY_STREAM_ADVERTISED_HOST: ${STREAM_HOST:-localhost}
  healthcheck:
    test: [CMD, rabbitmq-diagnostics, -q, is_running]
    interval: 5s

services:
  one:
    <<: *node
    hostname: one
    environment: {<<: *environment, CONEY_STREAM_ADVERTISED_PORT: "5552"}
    volumes: ["one:/var/lib/rabbitmq"]
    ports: ["5672:5672", "15672:15672", "1883:1883", "61613:61613", "15685:15675", "15695:15674", "5552:5552"]
  two:
    <<: *node
    hostname: two
    environment: {<<: *environment, CONEY_STREAM_ADVERTISED_PORT: "5553"}
    volumes: ["two:/var/lib/rabbitmq"]
    ports: ["5673:5672", "15673:15672", "1884:1883", "61614:61613", "15686:15675", "15696:15674", "5553:5552"]
  three:
    <<: *node
    hostname: three
    environment: {<<: *environment, CONEY_STREAM_ADVERTISED_PORT: "5554"}
    volumes: ["three:/var/lib/rabbitmq"]
    ports: ["5674:5672", "15674:15672", "1885:1883", "61615:61613", "15687:15675", "15697:15674", "5554:5552"]

volumes:
  one:
  two:
  three:
