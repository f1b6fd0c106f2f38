#include "broker/model/exchange/binding_index.h"

#include <boost/unordered/unordered_flat_set.hpp>

namespace coney {

void BindingIndex::match_keys(const RoutedMessage& message,
                              std::vector<DestinationIndex>& out) const {
  boost::unordered_flat_set<std::string_view, std::hash<std::string_view>> seen_keys;
  boost::unordered_flat_set<DestinationIndex> seen;
  std::vector<DestinationIndex> of_key;
  for (const std::string_view key : message.keys) {
    if (!seen_keys.insert(key).second) continue;
    of_key.clear();
    match(key, message.headers, of_key);
    for (const DestinationIndex each : of_key) {
      if (seen.insert(each).second) out.push_back(each);
    }
  }
}

}  // namespace coney
