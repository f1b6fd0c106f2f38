#include "broker/model/stats/vhost_meters.h"

#include <algorithm>

#include "broker/base/log/log.h"
#include "persistence/fields.h"

namespace coney {

// A vhost that has been quiet may send one second's worth at once.
VhostMeter::Time VhostMeter::charge(std::uint64_t messages, Time now) {
  recent_ += messages;
  const std::int64_t rate = max_rate_;
  if (rate <= 0) return now;
  const Time::duration second = std::chrono::seconds(1);
  const Time::duration cost =
      second * static_cast<std::int64_t>(std::min<std::uint64_t>(messages, INT32_MAX)) / rate;
  for (Time before = paid_until_;;) {
    const Time after = std::max(before, now - second) + cost;
    if (paid_until_.compare_exchange_weak(before, after)) return after;
  }
}

std::shared_ptr<VhostMeter> VhostMeters::of(const std::string& vhost) {
  const std::lock_guard lock(mutex_);
  return entries_[vhost].meter;
}

void VhostMeters::tick(VhostMeter::Time now) {
  const std::lock_guard lock(mutex_);
  for (const auto& [name, entry] : entries_)
    entry.meter->was_over_rate_ = entry.meter->is_over_rate(now);
  const std::chrono::duration<double> span = now - measured_at_;
  if (span < std::chrono::seconds(5)) return;
  measured_at_ = now;
  for (const auto& [name, entry] : entries_)
    entry.meter->rate_ = static_cast<double>(entry.meter->recent_.exchange(0)) / span.count();
  for (auto& [name, entry] : entries_) {
    if (std::exchange(entry.was_full, entry.meter->is_full()) || !entry.was_full) continue;
    log::warning(log::Category::kQueue,
                 "vhost '{}' has reached max-stored-bytes ({}); its publishers are blocked", name,
                 entry.meter->quota().stored_bytes);
  }
  std::erase_if(entries_, [](const auto& each) {
    const auto& meter = each.second.meter;
    return meter.use_count() == 1 && each.second.told == 0 && meter->stored() == 0 &&
           meter->rate() == 0 && meter->quota() == VhostQuota();
  });
}

// For each vhost: its name, its stored bytes, and the numbers of its new messages with and without
// a limit.
std::string VhostMeters::take_news() {
  const std::lock_guard lock(mutex_);
  std::string news;
  FieldWriter fields(news);
  for (auto& [name, entry] : entries_) {
    const std::int64_t stored = entry.meter->stored_here_;
    const std::uint64_t published = entry.meter->untold_.exchange(0);
    const std::uint64_t unlimited = entry.meter->untold_free_.exchange(0);
    if (std::exchange(entry.told, stored) == stored && published + unlimited == 0 && !tells_all_)
      continue;
    fields(name);
    fields(static_cast<std::uint64_t>(stored));
    fields(published);
    fields(unlimited);
  }
  tells_all_ = false;
  return news;
}

void VhostMeters::hear(NodeNumber node, std::string_view news, VhostMeter::Time now) {
  const std::lock_guard lock(mutex_);
  for (FieldReader fields(news); fields.left() != 0;) {
    std::string name;
    std::uint64_t stored = 0, published = 0, unlimited = 0;
    fields(name);
    fields(stored);
    fields(published);
    fields(unlimited);
    if (!fields.ok() || stored >> 54 != 0) return;
    Entry& entry = entries_[name];
    entry.set_stored(node, static_cast<std::int64_t>(stored));
    entry.meter->charge(published, now);
    entry.meter->recent_ += unlimited;
  }
}

void VhostMeters::Entry::set_stored(NodeNumber node, std::int64_t bytes) {
  meter->stored_elsewhere_ += bytes - std::exchange(elsewhere[node], bytes);
}

void VhostMeters::node_linked() {
  const std::lock_guard lock(mutex_);
  tells_all_ = true;
}

void VhostMeters::node_lost(NodeNumber node) {
  const std::lock_guard lock(mutex_);
  for (auto& [name, entry] : entries_) entry.set_stored(node, 0);
}

}  // namespace coney
