#pragma once
// The messages in a StreamRun, for everybody but the clients of the stream protocol. Pure.

#include <string_view>
#include <vector>

#include "broker/config/config.h"
#include "broker/message/message.h"

namespace coney {

// Returns one element for each offset of the run. The messages have the default exchange, and the
// stream's name as their routing key. An entry that is no AMQP 1.0 message becomes a body of bytes.
// So does a whole batch that cannot be unpacked, or that would exceed max_message_size: it stands
// at its first offset, and its other elements are null. REQUIRES: StreamRun::of(run).
std::vector<MessageRef> messages_in_run(const Message& run, std::string_view stream,
                                        const Config& config);

}  // namespace coney
