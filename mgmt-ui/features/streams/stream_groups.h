#pragma once
// The groups of a stream's single active consumers in the API. Used by the management's thread.

#include <boost/json.hpp>
#include <span>

#include "broker/queue/interfaces/stream_call.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// REQUIRES: `members` is in the order of StreamAnswer::members.
boost::json::array stream_group_rows(const Call& call, std::span<const GroupMember> members);

}  // namespace coney::management
