#pragma once
// Counts the sessions of each shared subscription of a vhost, and deletes the queue of one that has
// none left. Used on the shard of the MqttService.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/state/session_record.h"
#include "broker/shard/shard.h"

namespace coney {

class ShareCounts {
 public:
  using Shares = std::vector<SharedSubscription>;

  ShareCounts(Shard& shard, std::string vhost) : shard_(shard), vhost_(std::move(vhost)) {}

  // A session's record has changed, on any node.
  void change(const Shares& before, const Shares& now);
  // Deletes the queues of those of these subscriptions that have no session.
  // REQUIRES: the counts are current.
  void clean_up(const Shares& left, std::function<void()> then);
  // The node that a session has left may have failed to clean up. REQUIRES: as above.
  void clean_up_overdue();
  bool has_unused() const { return !unused_.empty(); }

 private:
  Shard& shard_;
  const std::string vhost_;
  std::map<std::string, std::size_t> counts_;
  std::map<std::string, std::uint64_t> unused_;  // The uptime at which to try again, by filter.
};

}  // namespace coney
