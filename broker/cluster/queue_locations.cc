#include "broker/cluster/queue_locations.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/base/slot_fields.h"
#include "broker/cluster/link_messages.h"

namespace coney {
namespace {

constexpr std::chrono::milliseconds kAskAgain{250};

}  // namespace

void QueueLocations::connected(NodeNumber node, std::uint64_t incarnation) {
  homes_[node] = {.incarnation = incarnation, .has_news = true, .is_void = true};
  links_.send_metadata(node, link_message(LinkMessage::kAskLocations));
}

void QueueLocations::receive(NodeNumber node, std::string_view locations) {
  Home& home = homes_[node];
  FieldReader fields(locations);
  std::uint64_t count = 0;
  fields(count);
  for (; count != 0 && fields.ok() && fields.left() != 0; --count) {
    StoredQueueId queue{};
    QueueId id;
    fields(queue);
    read_slot(fields, node, id);
    home.told[queue] = id;
  }
  home.has_news = true;
  home.reaches.emplace();
  while (fields.ok() && fields.left() != 0) {
    NodeNumber other{};
    fields(other);
    home.reaches->insert(other);
  }
}

// An id is valid for one incarnation of the queue's home. If this node is the home, it rolled back
// its own declaration before the entry arrived, so it assigns a new id and tells the other nodes.
void QueueLocations::locate(QueuePut& put, std::optional<std::uint64_t> incarnation) {
  if (!put.members.empty()) return;  // Each node has a proxy for a replicated queue.
  if (put.home == self_) {
    // The ids of this node's own connections have no node number.
    if (put.owner.valid()) {
      put.owner.shard = local_shard(static_cast<std::size_t>(put.owner.shard) % kMaxShards);
    }
    put.id = {};
    for (const NodeNumber node : nodes_.connected_nodes()) asked_by_.insert(node);
    return;
  }
  Home& home = homes_[put.home];
  if (!nodes_.is_connected(put.home) || home.incarnation != incarnation) put.id = {};
  const auto found = home.told.find(put.stored_id);
  if (found != home.told.end()) put.id = found->second;
  // If has_news is set, find_changes() still needs the id.
  if (found != home.told.end() && !home.has_news) home.told.erase(found);
  if (!put.id.valid() && !ask_again_at_) ask_again_at_ = Clock::now() + kAskAgain;
}

void QueueLocations::ask_all() {
  for (const NodeNumber node : nodes_.connected_nodes()) {
    links_.send_metadata(node, link_message(LinkMessage::kAskLocations));
  }
}

void QueueLocations::work() {
  find_changes();
  for (const NodeNumber node : std::exchange(asked_by_, {})) tell(node);
  ask_for_missing();
}

void QueueLocations::find_changes() {
  if (std::ranges::none_of(homes_, [](const auto& each) { return each.second.has_news; })) return;
  Changes changes;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      const auto home = homes_.find(queue->home);
      if (home == homes_.end() || !home->second.has_news || !queue->members.empty()) continue;
      QueueId id = home->second.is_void ? QueueId{} : queue->id;
      if (auto told = home->second.told.extract(queue->stored_id)) id = told.mapped();
      if (id == queue->id) continue;
      changes.emplace_back(QueuePut{queue->record, id, queue->owner, queue->stored_id, false,
                                    queue->settings, queue->home, true});
    }
  }
  for (auto& [node, home] : homes_) home.has_news = home.is_void = false;
  ask_again_at_ = Clock::now() + kAskAgain;  // By then these changes are in the catalog.
  if (!changes.empty()) changes_.push_back(std::move(changes));
}

std::optional<Changes> QueueLocations::take_changes() {
  if (changes_.empty()) return std::nullopt;
  Changes first = std::move(changes_.front());
  changes_.pop_front();
  return first;
}

// A restarted home may have answered before it learned of a queue that the other nodes knew.
void QueueLocations::ask_for_missing() {
  if (!ask_again_at_ || Clock::now() < *ask_again_at_) return;
  ask_again_at_.reset();
  std::set<NodeNumber> homes;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (!queue->id.valid()) homes.insert(queue->home);
    }
  }
  for (const NodeNumber home : homes) {
    if (!nodes_.is_connected(home)) continue;
    links_.send_metadata(home, link_message(LinkMessage::kAskLocations));
    ask_again_at_ = Clock::now() + kAskAgain;
  }
}

void QueueLocations::tell(NodeNumber to) {
  assert(to != self_);
  std::string locations;
  FieldWriter fields(locations);
  std::uint64_t count = 0;
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->home != self_ || !queue->members.empty()) continue;
      fields(queue->stored_id);
      write_slot(fields, queue->id);
      ++count;
    }
  }
  for (const NodeNumber node : nodes_.connected_nodes()) {
    if (node != to) fields(node);
  }
  std::string message = link_message(LinkMessage::kLocations);
  FieldWriter head(message);
  head(count);
  links_.send_metadata(to, message + locations);
}

// A node that a peer reaches is running, so its link to this node is about to open.
bool QueueLocations::knows_all() const {
  const auto has_told = [this](NodeNumber node) {
    const auto home = homes_.find(node);
    return home != homes_.end() && home->second.reaches && !home->second.has_news;
  };
  return changes_.empty() && std::ranges::all_of(nodes_.connected_nodes(), [&](NodeNumber node) {
           return has_told(node) && std::ranges::all_of(*homes_.at(node).reaches, has_told);
         });
}

}  // namespace coney
