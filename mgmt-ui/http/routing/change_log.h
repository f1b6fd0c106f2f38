#pragma once
// Who has changed what exists, for the log: "user 'guest' from 10.0.0.7 has created user 'bob' with
// the tags [monitoring]". No password, hash or value of a parameter gets there.

#include <string>

#include "broker/topology/topology.h"
#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/http/access/caller.h"

namespace coney::management {

struct Call;

// "user 'guest' from 10.0.0.7"
std::string who(const Caller& caller, const Peer& peer);

// Logs that the caller has deleted or purged a queue, or removed messages from it. `queue` is its
// queue_text().
void log_removal(const Call& call, std::string_view verb, std::string_view queue,
                 std::uint64_t messages);
// Writes to the text log and the audit log that messages have left the queue {name} of the path.
// `action` is a literal.
void record_removal(const Call& call, std::string_view action, std::string_view verb,
                    std::uint64_t messages);

// What a command that was carried out has done to users, permissions, vhosts, limits, policies,
// parameters or definitions; empty for others.
std::string change_text(const TopologyCommand& command, bool existed);

}  // namespace coney::management
