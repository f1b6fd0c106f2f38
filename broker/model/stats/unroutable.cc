#include "broker/model/stats/unroutable.h"

#include <algorithm>

namespace coney {

void UnroutableNotes::add(std::string_view exchange, std::string_view routing_key, bool returned) {
  auto found = std::ranges::find_if(notes_, [&](const Unroutable& one) {
    return one.routing_key == routing_key && one.exchange == exchange;
  });
  if (found == notes_.end()) {
    if (notes_.size() == kMost) return;
    notes_.push_back({std::string(exchange), std::string(routing_key)});
    found = std::prev(notes_.end());
  }
  ++(returned ? found->returned : found->dropped);
  if (found != notes_.begin()) std::swap(*found, notes_.front());
}

}  // namespace coney
