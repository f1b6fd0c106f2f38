// Consumers with link credit, and the annotations that they add to messages.

#include "broker/queue/local/message_queue.h"
#include "broker/queue/local/queue_tap.h"

namespace coney {

void MessageQueue::add_link_consumer(const ConsumerKey& key) {
  if (!links_) links_ = std::make_unique<LinkConsumers>(*this);
  links_->subscribed(key);
}

void MessageQueue::grant(const ConsumerKey& consumer, const LinkGrant& grant) {
  host_.check_thread();
  if (links_) links_->grant(consumer, grant);
}

// A consumer of this shard may grant more while it is being served, until its connection is full.
// A group hands on the grants that it has postponed at the end of its own turn.
void MessageQueue::end_turn() {
  do {
    if (links_ && links_->take_granted()) {
      if (core_.is_timed()) set_time();
      core_.use_grants();
      changed();
    }
    if (core_.choice().announcements().has_unlogged()) log_announcements();
    replication_ ? replication_->end_turn() : end_turn_begins();
  } while (links_ && links_->has_grants());
  if (links_) links_->send_notices();
}

QueueAnnotations& MessageQueue::annotations() {
  if (!annotations_) annotations_ = std::make_unique<QueueAnnotations>(*this);
  return *annotations_;
}

void MessageQueue::settle_annotated(QueuePosition position, Settlement settlement,
                                    std::string_view added) {
  host_.check_thread();
  const bool keeps = core_.settings().type == QueueType::kQuorum && !added.empty();
  if (!keeps || is_being_deleted_ || !core_.is_with_client(position))
    return settle(position, 1, settlement, false);
  annotations().settle(position, settlement, added);
}

// Only the message itself would have to wait, but later messages must not overtake it.
void MessageQueue::hold_until_stored() {
  QueueCaller stored{.then = lifetime_.guard([this](const QueueAnswer& /*answer*/) {
    set_time();
    holds_.end_unstored(core_);
    changed();
    calls_.serve();
  })};
  QueueAnswer unused;
  if (!calls_.defers_removal(stored, unused)) return;
  holds_.begin_unstored(core_);
}

void MessageQueue::schedule(QueuePosition position, Return how, std::uint64_t delay) {
  set_time();
  core_.set_steady_time(host_.uptime());
  if (host_.tap()) tap_settled(*this, position, 1, Settlement::kGiveBack);
  core_.schedule(position, how, delay);
  if (QueueStorage* storage = lanes_.find_storage(level_of(position)))
    storage->returned(place_of(position), 1);
  changed();
}

void MessageQueue::restore_annotations(std::vector<RecoveredLane>& lanes) {
  for (RecoveredLane& lane : lanes) {
    for (auto& [place, map] : lane.queue.annotations)
      annotations().table().put(at_level(lane.level, place), std::move(map));
  }
  if (annotations_ && !replication_) annotations_->begin_to_decide();
}

}  // namespace coney
