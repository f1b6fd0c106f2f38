module coney/conformance

go 1.27

require (
	github.com/rabbitmq/amqp091-go v1.17.0
	github.com/streadway/amqp v1.1.0
)
