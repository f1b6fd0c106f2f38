#pragma once
// The messages in a StreamRun, for everybody but the clients of the stream protocol. Pure.

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/config/config.h"
#include "broker/model/message/message.h"

namespace coney {

// Returns one element for each offset of the run. As in RabbitMQ, the annotations x-exchange and
// x-routing-key give a message its route, and the defaults are the default exchange and the
// stream's name. An entry that is no AMQP 1.0 message becomes a body of bytes. So does a whole
// batch that is not what its head says, or that would make the unpacked run larger than
// Amqp10Config::max_message_size: it stands at its first offset, and its other elements are null.
// REQUIRES: StreamRun::of(run).
std::vector<MessageRef> messages_in_run(const Message& run, std::string_view stream,
                                        const Config& config);

// The most bytes that messages_in_run() reads and unpacks, which is a measure of its work.
std::uint64_t unpacked_size_of(const Message& run, const Config& config);

}  // namespace coney
