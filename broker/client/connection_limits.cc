#include "broker/client/connection_limits.h"

#include <utility>

namespace coney {

bool ConnectionLimits::add(Counts ConnectionCounts::* counts, std::string_view name,
                           std::optional<std::int64_t> limit) {
  std::lock_guard lock(mutex_);
  Counts& own = own_.*counts;
  auto found = own.find(name);
  std::int64_t all = found == own.end() ? 0 : found->second;
  for (const auto& [node, others] : elsewhere_) {
    const auto there = (others.*counts).find(name);
    if (there != (others.*counts).end()) all += there->second;
  }
  if (reached(all, limit)) return false;
  if (found == own.end()) found = own.emplace(std::string(name), 0).first;
  ++found->second;
  return changed_ = true;
}

void ConnectionLimits::remove(Counts ConnectionCounts::* counts, std::string_view name,
                              std::int64_t count) {
  std::lock_guard lock(mutex_);
  Counts& own = own_.*counts;
  auto found = own.find(name);
  if (found == own.end()) return;
  if ((found->second -= count) <= 0) own.erase(found);
  changed_ = true;
}

std::optional<ConnectionCounts> ConnectionLimits::take_changed() {
  std::lock_guard lock(mutex_);
  return std::exchange(changed_, false) ? std::optional(own_) : std::nullopt;
}

void ConnectionLimits::set_elsewhere(NodeNumber node, ConnectionCounts counts) {
  std::lock_guard lock(mutex_);
  elsewhere_[node] = std::move(counts);
}

bool ConnectionLimits::add_bytes_in_alarm(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  if (bytes_in_alarm_ + bytes > kBytesInAlarm) return false;
  bytes_in_alarm_ += bytes;
  return true;
}

void ConnectionLimits::remove_bytes_in_alarm(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  bytes_in_alarm_ -= bytes;
}

bool ConnectionLimits::add_node_connection(std::optional<std::int64_t> limit) {
  std::lock_guard lock(mutex_);
  if (reached(node_, limit)) return false;
  ++node_;
  return true;
}

void ConnectionLimits::remove_node_connection() {
  std::lock_guard lock(mutex_);
  --node_;
}

bool ConnectionLimits::add_protocol_connection(ClientProtocol protocol,
                                               std::optional<std::uint64_t> limit) {
  const std::lock_guard lock(mutex_);
  if (limit && of_protocols_.at(family_of(protocol)) >= *limit) return false;
  ++of_protocols_.at(family_of(protocol));
  return true;
}

std::uint64_t ConnectionLimits::protocol_connections(ClientProtocol protocol) {
  const std::lock_guard lock(mutex_);
  return of_protocols_.at(family_of(protocol));
}

void ConnectionLimits::remove_protocol_connection(ClientProtocol protocol) {
  const std::lock_guard lock(mutex_);
  --of_protocols_.at(family_of(protocol));
}

bool ConnectionLimits::add_user_connection(std::string_view user,
                                           std::optional<std::int64_t> limit) {
  return add(&ConnectionCounts::users, user, limit);
}
bool ConnectionLimits::add_vhost_connection(std::string_view vhost,
                                            std::optional<std::int64_t> limit) {
  return add(&ConnectionCounts::vhosts, vhost, limit);
}
bool ConnectionLimits::add_user_channel(std::string_view user, std::optional<std::int64_t> limit) {
  return add(&ConnectionCounts::channels, user, limit);
}
void ConnectionLimits::remove_user_connection(std::string_view user) {
  remove(&ConnectionCounts::users, user, 1);
}
void ConnectionLimits::remove_vhost_connection(std::string_view vhost) {
  remove(&ConnectionCounts::vhosts, vhost, 1);
}
void ConnectionLimits::remove_user_channels(std::string_view user, std::int64_t count) {
  remove(&ConnectionCounts::channels, user, count);
  remove_node_channels(static_cast<std::uint64_t>(count));
}

}  // namespace coney
