<?php
require 'PhpAmqpLib/autoload.php';

use PhpAmqpLib\Connection\AMQPSSLConnection;
use PhpAmqpLib\Connection\AMQPStreamConnection;
use PhpAmqpLib\Message\AMQPMessage;
use PhpAmqpLib\Wire\AMQPTable;

function version()
{
    return PhpAmqpLib\Package::VERSION;
}

function run($operation, $r)
{
    $place = [$r->host, (int) $r->port, $r->user, $r->password, $r->vhost];
    $options = ['heartbeat' => (int) $r->heartbeat, 'read_write_timeout' => 130, 'connection_timeout' => 30];
    $tls = array_filter(['cafile' => $r->ca, 'local_cert' => $r->cert, 'local_pk' => $r->key]);
    $connection = $tls
        ? new AMQPSSLConnection(...$place, ssl_options: $tls, options: $options)
        : new AMQPStreamConnection(...$place, ...$options);
    try {
        return $operation($connection->channel(), $r);
    } finally {
        $connection->close();
    }
}

function op_declare($channel, $r)
{
    $channel->exchange_declare($r->exchange, $r->type, durable: true, auto_delete: false);
    $quorum = new AMQPTable(['x-queue-type' => 'quorum']);
    $channel->queue_declare($r->queue, durable: true, auto_delete: false, arguments: $quorum);
    $channel->queue_bind($r->queue, $r->exchange, $r->routing);
}

function op_publish($channel, $r)
{
    $r->outcome = 'ack';
    $channel->confirm_select();
    $channel->set_nack_handler(fn () => $r->outcome = 'nack');
    $channel->set_return_listener(fn () => $r->outcome = 'returned');
    $properties = ['delivery_mode' => 2, 'correlation_id' => 'c-1', 'application_headers' => new AMQPTable(['trace' => 't-1'])];
    $channel->basic_publish(new AMQPMessage(file_get_contents($r->file), $properties), '', $r->queue, true);
    $channel->wait_for_pending_acks_returns();
    return $r->outcome;
}

function awaited($channel, $r)
{
    while (!isset($r->message)) {
        $channel->wait();
    }
    return $r->message;
}

function op_consume($channel, $r)
{
    $channel->basic_qos(0, 1, false);
    $arguments = new AMQPTable($r->offset ? ['x-stream-offset' => (int) $r->offset] : []);
    $channel->basic_consume($r->queue, callback: fn ($message) => $r->message = $message, arguments: $arguments);
    $message = awaited($channel, $r);
    file_put_contents($r->file, $message->body);
    $r->settle == 'ack' ? $message->ack() : $message->reject($r->settle == 'requeue');
    $trace = $message->get('application_headers')->getNativeData()['trace'];
    return sprintf('%d %s %s', $message->isRedelivered(), $message->get('correlation_id'), $trace);
}

function op_transact($channel, $r)
{
    $channel->tx_select();
    $channel->basic_publish(new AMQPMessage('no'), '', $r->queue);
    $channel->tx_rollback();
    $channel->basic_publish(new AMQPMessage('yes'), '', $r->queue);
    $channel->tx_commit();
}

function op_call($channel, $r)
{
    $channel->basic_consume(REPLIES, no_ack: true, callback: fn ($message) => $r->message = $message);
    $channel->basic_publish(new AMQPMessage('{}', ['reply_to' => REPLIES]), '', $r->queue);
    return awaited($channel, $r)->body;
}

function op_channels($channel, $r)
{
    foreach (array_map(fn () => $channel->getConnection()->channel(), range(1, $r->count)) as $each) {
        $each->basic_publish(new AMQPMessage('x'), '', $r->queue);
    }
}
