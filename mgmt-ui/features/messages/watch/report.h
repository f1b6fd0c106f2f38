#pragma once
// Each node reports its part of a watch, and the node that was asked joins the parts. Used by the
// management's thread.

#include <boost/json/object.hpp>
#include <vector>

#include "mgmt-ui/features/messages/watch/watch.h"

namespace coney::management::watch {

using Parts = std::vector<boost::json::object>;

std::int64_t remaining_milliseconds(const Watch& watch);

boost::json::object part_of(const Call& call, const Watch& watch);
Recording::State state_of(const boost::json::object& part);
// The same with a page of events. The query says how many events of each part the reader has.
boost::json::object part_with_events(const Call& call, const Watch& watch);
void check_cursor(const Request& request, Faults& faults);

// REQUIRES: there is a part, and all are of one watch.
boost::json::object status_of(const Call& call, const Parts& parts);
// The status with the events that the caller may see, in the order of time. It may leave questions
// in Call::unanswered. REQUIRES: the same, the parts have events, and the call's vhost exists.
boost::json::object page_of(const Call& call, const Parts& parts);

}  // namespace coney::management::watch
