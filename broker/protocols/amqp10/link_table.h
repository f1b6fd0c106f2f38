#pragma once
// The links of one session by their handles and consumers, and whose turn it is. Lives in its
// session, and is used only on the connection's shard.

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "broker/client/client_channel.h"
#include "broker/protocols/amqp10/attached_link.h"

namespace coney {

class LinkTable {
 public:
  // `channel` outlives the table.
  explicit LinkTable(ClientChannel& channel) : channel_(channel) {}

  // Returns null if the handle is not attached.
  AttachedLink* find(std::uint32_t handle) {
    return last_ && last_->handle() == handle ? last_ : look_up(handle);
  }
  // Returns null if the consumer has no link yet, or no longer.
  AttachedLink* of_consumer(ConsumerNumber number) const {
    const auto found = consumers_.find(number);
    return found == consumers_.end() ? nullptr : found->second;
  }
  // `each` must not add or remove a link.
  template <typename Each>
  void visit(Each&& each) const {
    for (const auto& [handle, link] : links_) each(*link);
  }
  // REQUIRES: the handle is not attached.
  template <typename Link>
  Link& add(std::unique_ptr<Link> link) {
    Link& added = *link;
    detached_.erase(added.handle());
    links_.emplace(added.handle(), std::move(link));
    return added;
  }
  // The same for a link that gets the deliveries of this consumer.
  void add_consumer(ConsumerNumber number, std::unique_ptr<AttachedLink> link) {
    consumers_.emplace(number, &add(std::move(link)));
  }
  // The link is destroyed in the next go_on(), because its own code may be on the stack.
  void remove(AttachedLink& link);

  // The broker has detached or refused the link, and the client may not know that yet.
  void mark_detached(std::uint32_t handle) { detached_.insert(handle); }
  bool is_detached(std::uint32_t handle) const { return detached_.contains(handle); }
  void forget_detached(std::uint32_t handle) { detached_.erase(handle); }

  // Has the link's go_on() called at the end of the turn.
  void wake(AttachedLink& link);
  // The same after the client has opened the session's window.
  void wake_with_window(AttachedLink& link);
  void window_has_opened();
  void go_on();

 private:
  AttachedLink* look_up(std::uint32_t handle);

  ClientChannel& channel_;
  std::map<std::uint32_t, std::unique_ptr<AttachedLink>> links_;
  std::unordered_map<ConsumerNumber, AttachedLink*> consumers_;
  AttachedLink* last_ = nullptr;
  std::set<std::uint32_t> detached_;
  std::vector<std::unique_ptr<AttachedLink>> removed_;
  std::vector<std::uint32_t> woken_, going_, awaiting_window_;  // Handles.
};

}  // namespace coney
