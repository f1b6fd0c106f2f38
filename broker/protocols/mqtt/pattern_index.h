#pragma once
// Finds the few of a client's many filters that may match a message. Pure.

#include <algorithm>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/model/exchange/topic_exchange.h"

namespace coney {

// An entry keeps its address while it is in the index.
template <typename Entry>
class PatternIndex {
 public:
  void add(std::string_view binding_key, const Entry& entry) {
    while (!entries_.try_emplace(++last_number_, &entry).second) {
    }
    numbers_[&entry] = last_number_;
    trie_.add(binding_key, {}, last_number_);
  }
  // REQUIRES: the entry was added with this key.
  void remove(std::string_view binding_key, const Entry& entry) {
    const DestinationIndex number = numbers_.extract(&entry).mapped();
    entries_.erase(number);
    trie_.remove(binding_key, {}, number);
  }

  // Visits each entry that the key or the topic would be routed to, once.
  void visit(std::string_view key, std::string_view topic, const auto& each) const {
    std::vector<DestinationIndex> found;
    trie_.match(key, {}, found);
    trie_.match_path(topic, found);
    std::ranges::sort(found);
    found.erase(std::unique(found.begin(), found.end()), found.end());
    for (const DestinationIndex number : found) each(*entries_.at(number));
  }

 private:
  TopicExchange trie_;
  std::unordered_map<DestinationIndex, const Entry*> entries_;
  std::unordered_map<const Entry*, DestinationIndex> numbers_;
  DestinationIndex last_number_ = 0;
};

}  // namespace coney
