import contextlib
import ssl

from kombu import Connection, Exchange, Queue
from kombu.mixins import ConsumerMixin

import amqp


def run(operation, r):
    tls = r.ca and {"ca_certs": r.ca, "certfile": r.cert or None, "keyfile": r.key or None,
                    "cert_reqs": ssl.CERT_REQUIRED, "server_hostname": r.host}
    with Connection(r.host, r.user, r.password, r.vhost, int(r.port), ssl=tls, heartbeat=int(r.heartbeat),
                    transport_options={"confirm_publish": operation is publish}) as connection:
        return operation(connection, r)


def bound_queue(r):
    return Queue(r.queue, Exchange(r.exchange, r.type), r.routing, queue_arguments={"x-queue-type": "quorum"})


def first_of(messages, connection):
    while not messages:
        with contextlib.suppress(TimeoutError):
            connection.drain_events(timeout=0.5)
        connection.heartbeat_check()
    return messages[0]


def declare(connection, r):
    bound_queue(r).declare(channel=connection.default_channel)


def publish(connection, r):
    returned = []
    producer = connection.Producer(connection.default_channel, on_return=lambda *what: returned.append(what))
    try:
        producer.publish(r.path.read_bytes(), r.queue, mandatory=True, correlation_id="c-1", headers={"trace": "t-1"})
    except amqp.exceptions.MessageNacked:
        return "nack"
    return "returned" if returned else "ack"


def consume(connection, r):
    messages = []
    queue = Queue(r.queue, no_declare=True, consumer_arguments=r.consumer_arguments)
    with connection.Consumer([queue], on_message=messages.append, prefetch_count=1):
        message = first_of(messages, connection)
        r.path.write_bytes(message.body or b"")
        getattr(message, r.settle)()
    return f"{message.delivery_info['redelivered']:d} {message.properties['correlation_id']} {message.headers['trace']}"


def transact(connection, r):
    producer = connection.Producer()
    producer.channel.tx_select()
    producer.publish("no", r.queue)
    producer.channel.tx_rollback()
    producer.publish("yes", r.queue)
    producer.channel.tx_commit()


def call(connection, r):
    messages = []
    with connection.Consumer([Queue("amq.rabbitmq.reply-to")], on_message=messages.append, no_ack=True):
        connection.Producer().publish({}, r.queue, reply_to="amq.rabbitmq.reply-to")
        return first_of(messages, connection).body.decode()


def channels(connection, r):
    for each in [connection.channel() for _ in range(int(r.count))]:
        connection.Producer(each).publish("x", r.queue)
        each.close()


def listen(connection, r):
    class Worker(ConsumerMixin):
        def get_consumers(self, consumer, _):
            return [consumer([bound_queue(r)], on_message=lambda message: r.say(message.body.decode()), no_ack=True)]

    worker = Worker()
    worker.connection = connection
    worker.run()
