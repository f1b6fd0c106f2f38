#pragma once
// The queues and bindings that stand for a client's subscriptions. Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "persistence/definitions/records.h"
#include "protocols/mqtt/client_packets.h"

namespace coney {

// A name that would exceed AMQP's 255 bytes is cut, and gets a digest of what it stands for.
// QoS 2 uses the queue of QoS 1.
std::string subscription_queue_name(std::string_view client_id, std::uint8_t qos);
// `filter` begins with "$share/".
std::string shared_queue_name(std::string_view filter);
std::string will_queue_name(std::string_view client_id);

// The binding's arguments are RabbitMQ's for version 5. Earlier versions get them only for options
// that the queue's name cannot express.
amqp::Table binding_arguments(std::string_view filter, std::string_view key,
                              const mqtt::SubscriptionOptions& options, mqtt::Version version);
std::string filter_of_binding(const BindingRecord& binding);
mqtt::SubscriptionOptions options_of_binding(const BindingRecord& binding);

// Returns the longest beginning of UTF-8 that has at most `size` bytes and splits no character.
std::string_view cut_text(std::string_view text, std::size_t size);

}  // namespace coney
