#include "mgmt-ui/features/messages/replay/selection.h"

#include <boost/json.hpp>

namespace coney::management {

bool DeadLetterSelection::Group::take(std::string_view key, const boost::json::value& value) {
  if ((key == "origin" || key == "reason") && value.is_string()) {
    (key == "origin" ? origin : reason) = std::string(value.get_string());
    return true;
  }
  if ((key != "from" && key != "to") || !value.is_int64()) return false;
  (key == "from" ? from : to) = value.get_int64();
  return true;
}

// A misspelt field is an error, because ignoring it would select too many messages.
DeadLetterSelection DeadLetterSelection::read(JsonBody& body) {
  DeadLetterSelection selection;
  const boost::json::value* given = body.find("groups");
  if (!given) {
    selection.groups_.emplace_back();
    return selection;
  }
  const auto take_group = [&selection](const boost::json::value& value) {
    Group& group = selection.groups_.emplace_back();
    return value.is_object() &&
           std::ranges::all_of(value.get_object(), [&group](const auto& field) {
             return group.take(field.key(), field.value());
           });
  };
  const boost::json::array* list = given->if_array();
  if (!list || list->size() > kMostDeadLetterGroups || !std::ranges::all_of(*list, take_group)) {
    body.faults().report("/groups",
                         "groups must be a list of up to 1000 objects with the texts origin and "
                         "reason, and the times from and to");
  }
  return selection;
}

std::optional<WayBack> DeadLetterSelection::select(const BrowsedMessage& browsed) {
  WayBack way = way_to_last_death(*browsed.message);
  return contains(way.death) ? std::optional(std::move(way)) : std::nullopt;
}

bool DeadLetterSelection::contains(const LastDeath& death) const {
  return std::ranges::any_of(groups_, [&death, time = died_at(death)](const Group& group) {
    return group.from <= time && time < group.to &&
           (!group.origin || group.origin == death.queue) &&
           (!group.reason || group.reason == death.reason);
  });
}

}  // namespace coney::management
