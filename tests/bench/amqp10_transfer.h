#pragma once
// Encodes the messages of a load for AMQP 1.0, with the same content as for 0-9-1. Pure.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "tests/bench/publish_batch.h"

namespace bench {

// Returns the target of the link, or nullopt if each message has its own address.
std::optional<std::string> common_address(const PublishForm& form);

// Appends a transfer on link 0 with the whole message. Throws Failure if a frame has no room for
// it.
void append_transfer(std::string& out, const PublishForm& form, std::string_view routing_key,
                     const amqp::PropertyList& properties, std::string_view body);
// Gives such a frame its delivery id, which is also its tag.
void number_transfer(char* frame, std::uint32_t delivery_id);

}  // namespace bench
