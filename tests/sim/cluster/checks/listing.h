#pragma once
// The queues of the vhost "/", as the HTTP API of a node lists them.

#include <map>
#include <optional>
#include <set>
#include <string>

#include "tests/sim/cluster/node.h"

namespace coney::sim::cluster {

struct QueueRow {
  std::string name, state{};
  std::set<std::string> members{}, online{};
  std::int64_t messages = 0, unacknowledged = 0, consumers = 0;
};
using Listing = std::map<std::string, QueueRow>;

std::optional<Listing> list_queues(const Node& node);
// The same, of a node that has no reason to fail.
Listing existing_queues(const Node& node);
// Whether `asked` shows a finding of this kind about `subject`.
bool shows_finding(const Node& asked, std::string_view kind, const Node& subject);

}  // namespace coney::sim::cluster
