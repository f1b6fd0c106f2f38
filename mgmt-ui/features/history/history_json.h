#pragma once
// Points of the history as the API shows them, and as nodes exchange them. Pure.

#include <boost/json/object.hpp>

#include "mgmt-ui/features/history/series.h"

namespace coney::management {

// {"columns": ["from", "to", ...], "points": [[...], ...]}, with times in milliseconds.
boost::json::object history_to_json(SeriesKind kind, const history::Points& points);
// Leaves out what is malformed.
std::vector<history::Point> history_from_json(SeriesKind kind, const boost::json::value& answer);

// Combines what several nodes have recorded; earlier points win. Zeros come last, because a node
// also has zeros for an object that it has not heard of.
history::Points merge_histories(SeriesKind kind, std::vector<history::Point> all);

}  // namespace coney::management
