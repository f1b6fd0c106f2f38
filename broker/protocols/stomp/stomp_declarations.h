#pragma once
// The queues and consumers that the headers of a SEND or SUBSCRIBE describe. Only the headers that
// RabbitMQ knows become arguments, so that a queue which has moved from there stays equivalent.
// Pure.

#include <optional>
#include <string>
#include <string_view>

#include "amqp/table.h"
#include "persistence/definitions/records.h"
#include "protocols/stomp/frame_writer.h"

namespace coney {

// The frame has `durable:true`, or its older form `persistent:true`. Such a subscription finds its
// queue again by its id.
bool is_durable_subscription(const stomp::Frame& frame);

// Sets the flags and the arguments of a queue. One that is not durable is exclusive and auto-delete
// unless the frame says otherwise.
std::optional<stomp::Error> describe_named_queue(const stomp::Frame& frame, QueueRecord& queue);
// The same for the queue of a subscription to a topic or an exchange, which also gets its name.
// REQUIRES: a durable subscription has an id.
std::optional<stomp::Error> describe_subscription_queue(const stomp::Frame& frame, bool is_topic,
                                                        std::string_view key, QueueRecord& queue);

// RabbitMQ's name for the queue of a durable subscription. REQUIRES: both are shorter than 64 KiB.
std::string durable_subscription_queue(std::string_view routing_key, std::string_view id);

// Adds the arguments of basic.consume.
std::optional<stomp::Error> describe_consumer(const stomp::Frame& frame, amqp::Table& arguments);

}  // namespace coney
