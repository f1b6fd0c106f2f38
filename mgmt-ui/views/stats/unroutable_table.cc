#include "mgmt-ui/views/stats/unroutable_table.h"

#include <algorithm>
#include <vector>

#include "mgmt-ui/views/stats/client_name.h"

namespace coney::management {

void UnroutableTable::add(std::shared_ptr<const ConnectionFacts> sender, const Unroutable& messages,
                          Millisecond now) {
  const std::string_view name = client_name(*sender);
  Key key{sender->vhost, messages.exchange, messages.routing_key, sender->user,
          name.empty() ? sender->peer_host : std::string(name)};
  auto found = rows_.find(key);
  if (found == rows_.end()) {
    if (rows_.size() == kMost) make_room();
    Row row{{messages.exchange, messages.routing_key}, nullptr, now, now};
    found = rows_.emplace(std::move(key), std::move(row)).first;
  }
  Row& row = found->second;
  row.messages.returned += messages.returned;
  row.messages.dropped += messages.dropped;
  row.sender = std::move(sender);
  row.last_at = now;
}

// The older half goes at once, so that keys that never come again cost little.
void UnroutableTable::make_room() {
  std::vector<Millisecond> times;
  times.reserve(rows_.size());
  for (const auto& [key, row] : rows_) times.push_back(row.last_at);
  const auto middle = times.begin() + static_cast<std::ptrdiff_t>(times.size() / 2);
  std::nth_element(times.begin(), middle, times.end());
  std::size_t left = times.size() / 2;
  std::erase_if(rows_, [&](const auto& each) {
    return left != 0 && each.second.last_at <= *middle && left-- != 0;
  });
}

void UnroutableTable::forget_old(Millisecond now) {
  std::erase_if(rows_, [now](const auto& each) { return each.second.last_at + kKept < now; });
}

}  // namespace coney::management
