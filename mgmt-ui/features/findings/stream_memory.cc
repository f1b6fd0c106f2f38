#include "mgmt-ui/features/findings/stream_memory.h"

#include <fmt/format.h>

#include <algorithm>

namespace coney::management::findings {
namespace {

WatchedSubscription facts_of(const StreamSubscriptionState& subscription, std::string_view client) {
  WatchedSubscription facts{.is_standby = !subscription.is_active()};
  for (const auto& [key, value] : subscription.properties) {
    if (key == "name") facts.name = value.substr(0, StreamTracking::kLongestName);
    if (key.starts_with("filter.")) facts.has_filter = true;
  }
  if (facts.name.empty())
    facts.label = fmt::format("Subscription {} of {}", subscription.id, client);
  return facts;
}

// A connection reads up to two batches of 512 KiB for a subscription that has no credit.
std::uint64_t read_ahead_in(const StreamMemory::Round& round) {
  constexpr double kBytes = 1 << 20;
  if (round.bytes == 0 || round.end <= round.first) return 0;
  return static_cast<std::uint64_t>(kBytes * static_cast<double>(round.end - round.first) /
                                    static_cast<double>(round.bytes));
}

}  // namespace

void StreamMemory::note(const Round& round, ConnectionId connection, std::string_view client,
                        const StreamSubscriptionState& subscription) {
  const SubscriptionProgress::Report report{round.at,    subscription.next, subscription.consumed,
                                            round.first, round.end,         read_ahead_in(round)};
  const std::pair key(connection, subscription.consumer);
  auto known = subscriptions_.find(key);
  // A member of a group takes a new place in the stream with each turn.
  if (known == subscriptions_.end() || known->second.facts.is_standby == subscription.is_active()) {
    Subscription fresh{facts_of(subscription, client), SubscriptionProgress(report)};
    known = subscriptions_.insert_or_assign(key, std::move(fresh)).first;
  } else {
    known->second.progress.note(report);
  }
  known->second.noted_at = round.at;
  // The stream's report may be newer than that of a subscription which keeps up.
  known->second.lag =
      known->second.progress.progress().keeps_up
          ? subscription.lag
          : round.end - std::min(std::max(subscription.next, round.first), round.end);
}

void StreamMemory::end_round(std::uint64_t at) {
  for (auto each = subscriptions_.begin(); each != subscriptions_.end();) {
    if (each->second.noted_at == at) {
      ++each;
    } else {
      remember_name(each->second);
      each = subscriptions_.erase(each);
    }
  }
}

void StreamMemory::remember_name(const Subscription& subscription) {
  if (subscription.facts.name.empty()) return;
  former_names_[subscription.facts.name] = {subscription.noted_at, subscription.facts.has_filter};
  if (former_names_.size() <= kMostFormerNames) return;
  former_names_.erase(std::ranges::min_element(
      former_names_, {}, [](const auto& each) { return each.second.left_at; }));
}

void StreamMemory::note_first_offset(std::uint64_t at, std::uint64_t offset) {
  constexpr std::uint64_t kInterval = 1'800'000;
  constexpr std::size_t kMostValues = 51;
  if (!first_offsets_.empty() && at - first_offsets_.back().first < kInterval) return;
  if (first_offsets_.size() == kMostValues) first_offsets_.erase(first_offsets_.begin());
  first_offsets_.emplace_back(at, offset);
}

std::optional<std::uint64_t> StreamMemory::largest_lag() const {
  std::optional<std::uint64_t> largest;
  for (const auto& [key, each] : subscriptions_) {
    if (!each.facts.is_standby && !each.facts.has_filter)
      largest = std::max(largest.value_or(0), each.lag);
  }
  return largest;
}

void StreamMemory::recall(std::uint64_t now, WatchedStream& to) const {
  for (const auto& [key, each] : subscriptions_)
    to.subscriptions.emplace_back(each.facts).progress = each.progress.progress();
  for (const auto& [name, former] : former_names_)
    to.former_subscriptions[name] = {static_cast<double>(now - former.left_at), former.had_filter};
  for (const auto& [at, offset] : first_offsets_)
    to.former_firsts.push_back({static_cast<double>(now - at), offset});
}

}  // namespace coney::management::findings
