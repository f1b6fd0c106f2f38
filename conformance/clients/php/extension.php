<?php
function version()
{
    return phpversion('amqp');
}

function run($operation, $r)
{
    $connection = new AMQPConnection(array_filter([
        'host' => $r->host, 'port' => (int) $r->port, 'login' => $r->user, 'password' => $r->password, 'vhost' => $r->vhost,
        'heartbeat' => (int) $r->heartbeat, 'cacert' => $r->ca, 'cert' => $r->cert, 'key' => $r->key,
    ]));
    $connection->connect();
    try {
        return $operation(new AMQPChannel($connection), $r);
    } finally {
        $connection->disconnect();
    }
}

function queue_named($channel, $name)
{
    $queue = new AMQPQueue($channel);
    $queue->setName($name);
    return $queue;
}

function first_of($queue, $flags)
{
    $queue->consume(function ($envelope) use (&$first) {
        $first = $envelope;
        return false;
    }, $flags);
    return $first;
}

function op_declare($channel, $r)
{
    $exchange = new AMQPExchange($channel);
    $exchange->setName($r->exchange);
    $exchange->setType($r->type);
    $exchange->setFlags(AMQP_DURABLE);
    $exchange->declareExchange();
    $queue = queue_named($channel, $r->queue);
    $queue->setFlags(AMQP_DURABLE);
    $queue->setArgument('x-queue-type', 'quorum');
    $queue->declareQueue();
    $queue->bind($r->exchange, $r->routing);
}

function op_publish($channel, $r)
{
    $ends_with = fn ($outcome) => function () use ($r, $outcome) {
        $r->outcome = $outcome;
        return false;
    };
    $channel->confirmSelect();
    $channel->setConfirmCallback($ends_with('ack'), $ends_with('nack'));
    $channel->setReturnCallback($ends_with('returned'));
    $properties = ['delivery_mode' => 2, 'correlation_id' => 'c-1', 'headers' => ['trace' => 't-1']];
    (new AMQPExchange($channel))->publish(file_get_contents($r->file), $r->queue, AMQP_MANDATORY, $properties);
    $channel->waitForConfirm(60);
    return $r->outcome;
}

function op_consume($channel, $r)
{
    $channel->setPrefetchCount(1);
    $queue = queue_named($channel, $r->queue);
    $queue->setArguments($r->offset ? ['x-stream-offset' => (int) $r->offset] : []);
    $message = first_of($queue, AMQP_NOPARAM);
    file_put_contents($r->file, $message->getBody());
    $tag = $message->getDeliveryTag();
    $r->settle == 'ack' ? $queue->ack($tag) : $queue->reject($tag, $r->settle == 'requeue' ? AMQP_REQUEUE : AMQP_NOPARAM);
    $channel->close();
    return sprintf('%d %s %s', $message->isRedelivery(), $message->getCorrelationId(), $message->getHeader('trace'));
}

function op_transact($channel, $r)
{
    $exchange = new AMQPExchange($channel);
    $channel->startTransaction();
    $exchange->publish('no', $r->queue);
    $channel->rollbackTransaction();
    $exchange->publish('yes', $r->queue);
    $channel->commitTransaction();
}

function op_call($channel, $r)
{
    $replies = queue_named($channel, REPLIES);
    $replies->consume(null, AMQP_AUTOACK);
    (new AMQPExchange($channel))->publish('{}', $r->queue, AMQP_NOPARAM, ['reply_to' => REPLIES]);
    return first_of($replies, AMQP_JUST_CONSUME)->getBody();
}
