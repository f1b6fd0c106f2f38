#pragma once
// Follows the log of another node. Links carry no streams, so the node is asked for its new lines
// twice a second, for as long as the subscription lives. The event "interrupted" gives the reason
// why no lines can come, and "resumed" says that they come again. Used by the management's thread.

#include <memory>
#include <string>

#include "mgmt-ui/base/events/log_events.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management {

// `request` is a GET of /api/coney/log with the reader's filter and backlog.
std::shared_ptr<EventSubscription> follow_remote_log(Services& services, NodeNumber node,
                                                     NodeRequest request);

// The other node's side: the cursor in such a request, if it has one, and the answer to it.
std::optional<LogCursor> log_cursor_in(const Request& request);
Answer remote_log_answer(const std::string& events, LogCursor cursor);

}  // namespace coney::management
