#pragma once
// The watches of this node. No node owns a watch: each records what it sees, and ends by its own
// clock. While a watch runs, its nodes ask each other about it once a second. So a node that was
// away joins the watch, or learns that it has ended. Used by the management's thread.

#include <functional>
#include <vector>

#include "broker/model/trace/message_tap.h"
#include "mgmt-ui/features/messages/watch/watch.h"

namespace coney {
class Shard;
}

namespace coney::management::watch {

class Watches final : public Component {
 public:
  static constexpr std::size_t kMostKept = 16, kMostRunningOfUser = 4;
  static constexpr std::chrono::minutes kKeptFor{30};  // After the planned end.

  // All of these outlive it.
  Watches(Services& services, const Catalog& catalog, std::vector<Shard*> shards)
      : services_(services), catalog_(catalog), shards_(std::move(shards)) {}

  const std::vector<WatchPtr>& all() const { return all_; }
  bool has_room_for(const std::string& user) const;
  // The shards watch whatever clients send after this call. REQUIRES: has_room_for() its owner.
  void add(WatchPtr watch);
  // Starts it on the other nodes, and calls `then` when they have answered or are too slow.
  void spread(const Watch& watch, const std::function<void()>& then);
  void tick() override;

  // For a message that the caller publishes or gets through the HTTP API.
  static void see(const Call& call, MessageStep step, const MessageRef& message);

 private:
  std::vector<WatchPtr> running() const;
  void set_taps();
  void compare_with(NodeNumber node, const WatchPtr& watch);

  Services& services_;
  const Catalog& catalog_;
  const std::vector<Shard*> shards_;
  std::vector<WatchPtr> all_;     // The oldest comes first.
  std::vector<WatchPtr> tapped_;  // Those that the shards have.
};

}  // namespace coney::management::watch
