#pragma once
// An event is one step of one message, as the JSON that docs/watch.md describes.

#include <boost/json/object.hpp>
#include <string>

#include "broker/model/trace/message_tap.h"
#include "broker/topology/catalog.h"

namespace coney::management::watch {

// Has all fields but "node", "time_us" and "text". Used by the thread that owns the catalog.
boost::json::object event_of(const Vhost& vhost, const MessageStep& step, const Message& message);

// What has happened, in a sentence or two. Pure.
std::string text_of_event(const boost::json::object& event);

}  // namespace coney::management::watch
