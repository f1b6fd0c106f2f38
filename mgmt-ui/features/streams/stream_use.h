#pragma once
// What the handlers that call a stream have in common. Used by the management's thread.

#include <functional>
#include <initializer_list>
#include <optional>

#include "broker/queue/interfaces/stream_call.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// Returns the refusal unless {vhost} and {name} of the path are a stream, the caller has these
// rights to it, and all nodes know the calls of the stream protocol.
std::optional<Answer> check_stream_use(const Call& call, std::initializer_list<Access> rights);
// The same without the check of the nodes' versions.
std::optional<Answer> check_stream_rights(const Call& call, std::initializer_list<Access> rights);

// Calls the stream of the path, and replies with what `then` makes of its answer, or with 404 or
// 503. REQUIRES: check_stream_use() has passed.
using WithStreamAnswer = std::function<Reply(const StreamAnswer&)>;
Reply ask_stream(Call& call, StreamCall question, WithStreamAnswer then);

}  // namespace coney::management
