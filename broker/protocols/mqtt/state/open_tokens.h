#pragma once
// Tells from the publishers' records which messages with QoS 2 can reach a subscriber twice. Only
// their tokens have to be remembered for long. Pure.

#include <cstdint>
#include <set>
#include <vector>

#include "broker/protocols/mqtt/state/session_record.h"

namespace coney {

struct SpareTokens {
  std::set<std::uint64_t> now{};
  std::set<std::uint64_t> behind_backlog{};  // The subscriber's queue may have further copies.
};

class OpenTokens {
 public:
  void change(const SessionRecord& before, const SessionRecord& now) {
    visit(before, [](Lineages& all, std::uint64_t one) { all.erase(all.find(one)); });
    visit(now, [](Lineages& all, std::uint64_t one) { all.insert(one); });
  }

  // For the entries of Repetitions.
  void add_repeated(std::uint64_t lineage) { repeated_.insert(lineage); }
  void drop_repeated(std::uint64_t lineage) { repeated_.erase(repeated_.find(lineage)); }
  bool is_repeated(std::uint64_t lineage) const { return repeated_.contains(lineage); }

  SpareTokens spare_among(const std::vector<std::uint64_t>& tokens) const {
    SpareTokens spare;
    for (const std::uint64_t token : tokens) {
      if (unrouted_.contains(lineage_of(token))) continue;
      (repeated_.contains(lineage_of(token)) ? spare.behind_backlog : spare.now).insert(token);
    }
    return spare;
  }

 private:
  using Lineages = std::multiset<std::uint64_t>;

  void visit(const SessionRecord& record, void (*take)(Lineages&, std::uint64_t)) {
    for (const IncomingQos2& each : record.incoming) {
      if (!each.is_routed) take(unrouted_, lineage_of(each.seed));
    }
    for (const std::uint64_t seed : record.repeated) take(repeated_, lineage_of(seed));
  }

  Lineages unrouted_, repeated_;
};

}  // namespace coney
