#include "broker/queue/replicated/message_queue_group.h"

#include <cassert>

#include "broker/message/stored_message.h"
#include "broker/queue/local/message_queue_relay.h"

// A replicated queue: a message is there, and is delivered, once its group has it for certain.

namespace coney {

// Here, where Group is known.
MessageQueue::MessageQueue(QueueHost& host, QueueJournal& journal, QueueId id,
                           std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
                           StoredQueueId stored_id, QueuePlace place)
    : ReplicaQueue(host, journal, id, std::move(record), stored_id),
      core_(*this, std::move(settings)),
      place_(std::move(place)) {
  if (core_.settings().relays()) relay_ = std::make_unique<Relay>();
  duplicates_ = make_duplicate_filter();
  last_used_ = host_.uptime();
  arm_timer();
}

MessageQueue::~MessageQueue() = default;

// ---- the lead ----

void MessageQueue::lead() {
  assert(group_->under_way.empty() && group_->bytes == 0 && core_.consumer_count() == 0);
  group_->has_led = true;
  used();  // This replica does not know when the queue was last used at the former leader.
  inherit_horizon();
  plan_horizon();
}

void MessageQueue::serve(bool may) {
  assert(group_->member.leads());
  set_time();
  for (LaneStorage& lane : storages_) lane.storage->stop_reading_up();
  may ? core_.lead_as_of(std::exchange(group_->unserved_since, UINT64_MAX)) : core_.lead(false);
  group_->has_applied = true;  // calls may have waited for it
  changed();
  if (may && restoring()) end_restore();
}

// Fronts send again what is under way, and consumers come again, to the one that leads.
void MessageQueue::follow() {
  core_.lead(false);
  core_.start_over();
  for (LaneStorage& lane : storages_) lane.storage->stop_reading_up();
  core_.pause(false);  // This replica would not hear that the next leader was told to resume.
  if (dead_letters_) dead_letters_->start_over();
  is_being_deleted_ = false;  // The next leader decides that for itself.
  waiting_calls_.clear();
  if (relay_) *relay_ = {.last_sent = relay_->last_sent};
  group_->removals.clear();
  group_->seen.clear();
  group_->horizon.stop_leading();
  group_->has_getter = false;
  group_->unserved_since = UINT64_MAX;
  group_->consumers.clear();
  group_->got.clear();
  group_->latest = 0;
  group_->under_way.clear();
  group_->count = group_->bytes = 0;
  core_.set_under_way(0, 0);
}

QueueAnswer MessageQueue::answer(const StatusCall&) {
  QueueAnswer answer = counts();
  answer.wants_more = core_.wants_more();
  if (group_) answer.group = group_->member.status();
  return answer;
}

QueueAnswer MessageQueue::answer(const TransferCall& call) {
  const bool begins = group_ && group_->member.hand_over(call.to);
  return {.status = begins ? QueueStatus::kOk : QueueStatus::kInUse};
}

// What was published to a queue that is gone was taken.
void MessageQueue::leave_group() {
  for (const Group::UnderWay& each : group_->under_way) group_->confirm(each.id);
  for (const ConfirmMail& confirm : group_->confirms) host_.confirm(confirm);
  group_->member.stop_waiting_for_commits();
  answer_removals();
}

void MessageQueue::answer_removals() {
  for (Group::Removal& each : std::exchange(group_->removals, {})) {
    host_.answer(std::move(each.caller), id_, std::move(each.answer));
  }
}

Replica* MessageQueue::member() {
  return group_ ? &group_->member : nullptr;
}
Replica& MessageQueue::group() {
  return group_->member;
}

std::uint64_t MessageQueue::published_to_group() const {
  return group_ ? group_->placed + group_->under_way.size() : 0;
}

std::uint64_t MessageQueue::taken_by_group() const {
  return group_ ? group_->placed : 0;
}

// ---- deciding ----

PublishOutcome MessageQueue::publish_to_group(MessageRef message, const PublishId& id,
                                              MessageFacts facts) {
  const QueueLevel level = core_.judge(*message, facts);
  storage_of(level);  // without its place in the delivery map the message would count as delivered
  const StoredMessage stored(*message);
  const QueuePosition position =
      group_->member.publish(level, {0, {}, facts, stored.prefix(), stored.data()});
  group_->add({position, id, std::move(message), !core_.will_expire_on_arrival(level, facts)});
  core_.set_under_way(group_->count, group_->bytes);
  group_decides();
  return id.sequence != 0 ? PublishOutcome::kLater : PublishOutcome::kTaken;
}

void MessageQueue::group_decides() {
  if (!group_->member.has_decided()) return;
  if (journal_.open_transaction() != TxId{}) journal_.part_follows();
  if (!std::exchange(group_->decides, true)) host_.end_turn_later(id_);
}

void MessageQueue::end_turn() {
  plan_horizon();
  group_->decides = false;
  group_->member.end_turn();
  if (group_->has_applied) tell_of_group();
}

// A removal is answered once it is committed, or on disk. Otherwise a restart or the next leader
// could bring back a message that was purged, or that a client has taken without acks.
bool MessageQueue::answers_later(const MessageCall& call, QueueCaller& caller,
                                 QueueAnswer& answer) {
  const auto* get = std::get_if<GetCall>(&call);
  const bool removes =
      get ? group_ && get->no_ack && answer.delivery : std::holds_alternative<PurgeCall>(call);
  return removes && answers_removal_later(caller, answer);
}

bool MessageQueue::answers_removal_later(QueueCaller& caller, QueueAnswer& answer) {
  if (group_) {
    if (!group_->member.leads()) return false;
    group_->member.when_committed([this, removal = Group::Removal{caller, answer}] {
      group_->removals.push_back(removal);
      group_->has_applied = true;
    });
    host_.end_turn_later(id_);
    return true;
  }
  const Durability durability = host_.config().durability_of(record_->vhost);
  if (!logs() || durability == Durability::kNone) return false;
  // The answer is the same if the write fails: a purge is what makes room on a full disk.
  journal_.call_when(durability, [&host = host_, id = id_, caller, answer](bool /*durable*/) {
    host.answer(caller, id, answer);
  });
  return true;
}

// ---- for certain ----

void MessageQueue::logged(bool durable) {
  if (core_.is_timed()) set_time();
  group_->member.logged(durable);
  tell_of_group();
}

// What has become certain is told to who waits for it.
void MessageQueue::tell_of_group() {
  group_->has_applied = false;
  core_.set_under_way(group_->count, group_->bytes);
  changed();
  for (const ConfirmMail& confirm : std::exchange(group_->confirms, {})) host_.confirm(confirm);
  answer_removals();
  serve_calls();
}

// What the leader has decided about deliveries it has done at once.
void MessageQueue::apply(const QueueOperation& operation) {
  group_->has_applied = true;
  if (const auto* publish = std::get_if<PublishOperation>(&operation)) return place(*publish);
  if (const auto* horizon = std::get_if<HorizonOperation>(&operation)) {
    return apply_horizon(*horizon);
  }
  if (const auto* settle = std::get_if<SettleOperation>(&operation)) {
    storage_of(level_of(settle->first)).left({place_of(settle->first), settle->count});
  }
  const auto* given_back = std::get_if<ReturnOperation>(&operation);
  if (given_back && !core_.leads()) {
    storage_of(level_of(given_back->first))
        .returned_elsewhere({place_of(given_back->first), given_back->count}, given_back->counts);
  }
}

void MessageQueue::place(const PublishOperation& publish) {
  MessageLane& lane = lane_of(level_of(publish.position));
  if (place_of(publish.position) < lane.end()) return;  // it is there, or has been
  // A snapshot of 0.2.0 may leave out an empty lane, so that its end is not known here.
  if (place_of(publish.position) != lane.end()) lane.skip_to(place_of(publish.position));
  if (keep(publish) && !keeps_letters(level_of(publish.position))) ++group_->placed;
}

// REQUIRES: its place is the next one.
bool MessageQueue::keep(const PublishOperation& publish) {
  const QueueLevel level = level_of(publish.position);
  assert(place_of(publish.position) == lane_of(level).end());
  MessageRef message = take_content(publish);
  if (!message) return false;
  if (keeps_letters(level)) {
    dead_letters().make_pending().add_committed(std::move(message), publish.facts);
  } else if (is_duplicate(*message, level) && group_->member.leads()) {
    // All members remember what they have seen, for when they lead.
    core_.place_and_remove(level, std::move(message), publish.facts);
  } else {
    core_.place(level, std::move(message), publish.facts);
    note_arrival(publish.position);
  }
  storage_of(level).placed(place_of(publish.position));
  return true;
}

// The leader still has it, others make it anew.
MessageRef MessageQueue::take_content(const PublishOperation& publish) {
  auto& under_way = group_->under_way;
  if (under_way.empty() || under_way.front().position != publish.position) {
    const std::string_view stored(publish.prefix.data(),
                                  publish.prefix.size() + publish.data.size());
    return StoredMessage::decode(stored, true);
  }
  return group_->arrive();
}

std::string MessageQueue::snapshot() const {
  OperationWriter operations;
  for (const LaneStorage& lane : storages_) lane.storage->describe(operations);
  group_->horizon.describe(operations);
  return std::string(*operations.take());
}

QueuePosition MessageQueue::end(QueueLevel level) {
  return at_level(level, lane_of(level).end());
}

}  // namespace coney
