#include <cassert>

#include "broker/message/stored_message.h"
#include "broker/queue/replicated/message_queue_group.h"

// How a queue gets its group: when it is declared, after a restart, or while it is in use.

namespace coney {

bool MessageQueue::is_to_be_replicated() const {
  if (place_.links) return true;
  const QueueSettings& settings = core_.settings();
  return logs() && host_.config().replicates_queues &&
         (settings.type == QueueType::kQuorum || settings.mirrored);
}

void MessageQueue::join_group() {
  assert(!group_);
  replicated_ = true;
  core_.leave_in_two_steps();
  core_.lead(false);
  core_.start_over();
  group_ = std::make_unique<Group>(*this);
  if (PendingLetters* letters = pending_letters()) {
    letters->lane().leave_in_two_steps();
    letters->start_over();
  }
}

void MessageQueue::found() {
  if (!is_to_be_replicated()) return;
  join_group();
  if (!place_.links) await_restore();
  group_->member.start();
}

// ---- of a queue in use ----

// What is under way to the disk or to a dead letter exchange would be done in both ways.
bool MessageQueue::may_be_replicated() {
  if (relay_ && core_.unacked_count() != 0) return false;
  const auto is_open = [](const LaneStorage& lane) {
    return lane.storage->has_open_transactions();
  };
  return !restoring() && !core_.is_held() && !core_.keeps_dead() && waiting_calls_.empty() &&
         std::ranges::none_of(storages_, is_open);
}

MessageQueue::Clients MessageQueue::clients() {
  Clients clients{core_.subscriptions(), {}};
  core_.for_each_lane([&](QueueLevel level, MessageLane& lane) {
    for (auto at = lane.next_resident(0); at < lane.next_fresh(); at = lane.next_resident(at + 1)) {
      const MessageLane::Entry& entry = *lane.find(at);
      if (entry.state() != MessageLane::State::kUnacked ||
          core_.whose(entry) != QueueCore::Whose::kClients) {
        continue;
      }
      const ConsumerKey* holder = core_.holder(entry);
      clients.held.push_back({at_level(level, at), holder ? std::optional(*holder) : std::nullopt});
    }
  });
  std::ranges::sort(clients.held, {}, &Clients::Held::position);
  return clients;
}

MessageQueue::Clients MessageQueue::replicate(QueuePlace place) {
  assert(may_be_replicated() && place.links);
  Clients clients = this->clients();
  place_ = std::move(place);
  join_group();
  // What clients hold must not be paged out before this node's proxy has attached and claimed it.
  for (const Clients::Held& held : clients.held) {
    core_.claim(held.position, nullptr);
    group_->got.emplace(held.position, place_.links->self().node);
  }
  core_.end_claims();
  core_.for_each_lane([this](QueueLevel level, MessageLane&) { storage_of(level); });
  for (LaneStorage& lane : storages_) lane.storage->join(group_->member);
  OperationWriter transient;
  std::vector<std::pair<QueueLevel, QueuePosition>> kept;
  core_.for_each_lane([&](QueueLevel level, MessageLane& lane) {
    lane.track_all([&](QueuePosition at, const MessageLane::Entry& entry) {
      kept.emplace_back(level, at);
      const StoredMessage stored(*entry.message);
      transient.add(
          PublishOperation{at_level(level, at), {}, entry.facts(), stored.prefix(), stored.data()});
    });
  });
  group_->member.start();
  if (!transient.empty()) group_->member.keep(transient.take());
  for (const auto& [level, at] : kept) storage_of(level).placed(at);
  return clients;
}

bool MessageQueue::prepare_for_replicas() {
  return std::ranges::all_of(
      storages_, [](LaneStorage& lane) { return lane.storage->store_transient_messages(); });
}

}  // namespace coney
