import pika


def run(operation, r):
    parameters = pika.URLParameters(r.uri)
    parameters.heartbeat = int(r.heartbeat)
    parameters.max_inbound_message_body_size = parameters.MAX_INBOUND_MESSAGE_BODY_SIZE_LIMIT
    if r.ca:
        parameters.ssl_options = pika.SSLOptions(r.tls(), r.host)
    with pika.BlockingConnection(parameters) as connection:
        return operation(connection.channel(), r)


def declare(channel, r):
    channel.exchange_declare(r.exchange, r.type, durable=True)
    channel.queue_declare(r.queue, durable=True, arguments={"x-queue-type": "quorum"})
    channel.queue_bind(r.queue, r.exchange, r.routing)


def publish(channel, r):
    channel.confirm_delivery()
    properties = pika.BasicProperties(delivery_mode=2, correlation_id="c-1", headers={"trace": "t-1"})
    try:
        channel.basic_publish("", r.queue, r.path.read_bytes(), properties, mandatory=True)
    except pika.exceptions.UnroutableError:
        return "returned"
    except pika.exceptions.NackError:
        return "nack"
    return "ack"


def consume(channel, r):
    channel.basic_qos(prefetch_count=1)
    method, properties, body = next(channel.consume(r.queue, arguments=r.consumer_arguments))
    r.path.write_bytes(body)
    if r.settle == "ack":
        channel.basic_ack(method.delivery_tag)
    else:
        channel.basic_reject(method.delivery_tag, requeue=r.settle == "requeue")
    return f"{method.redelivered:d} {properties.correlation_id} {properties.headers['trace']}"


def transact(channel, r):
    channel.tx_select()
    channel.basic_publish("", r.queue, b"no")
    channel.tx_rollback()
    channel.basic_publish("", r.queue, b"yes")
    channel.tx_commit()


def call(channel, r):
    answers = []
    channel.basic_consume("amq.rabbitmq.reply-to", lambda *delivery: answers.append(delivery[-1]), auto_ack=True)
    channel.basic_publish("", r.queue, b"{}", pika.BasicProperties(reply_to="amq.rabbitmq.reply-to"))
    while not answers:
        channel.connection.process_data_events(None)
    return answers[0].decode()


def channels(channel, r):
    for each in [channel.connection.channel() for _ in range(int(r.count))]:
        each.basic_publish("", r.queue, b"x")
