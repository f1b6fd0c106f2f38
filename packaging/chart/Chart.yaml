apiVersion: v2
name: coney
description: A cluster of Coney, an AMQP 0-9-1 broker that replaces RabbitMQ
type: application
version: 0.5.0-dev
appVersion: 0.5.0-dev
