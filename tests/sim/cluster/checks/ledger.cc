#include "tests/sim/cluster/checks/ledger.h"

#include <algorithm>
#include <charconv>

#include "persistence/segments/chunk.h"
#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

MessageId Ledger::add(Message message) {
  message.published_at = now();
  messages_.push_back(std::move(message));
  return messages_.size() - 1;
}

std::string Ledger::body_of(MessageId id) const {
  std::string body = fmt::format("{} ", id);
  body.append(messages_[id].size, static_cast<char>('a' + id % 26));
  return body;
}

std::optional<MessageId> Ledger::find(std::string_view body) const {
  MessageId id = messages_.size();
  std::from_chars(body.data(), body.data() + body.size(), id);
  return id < messages_.size() && body == body_of(id) ? std::optional(id) : std::nullopt;
}

MessageId Ledger::id_of(const Received& delivery) const {
  const std::optional<MessageId> id = find(delivery.body);
  if (!id) violate(1, "a message has come that nobody published: '{:.40}'", delivery.body);
  return *id;
}

void Ledger::confirmed(MessageId id) {
  trace(Verbosity::kMessages, "message {} is confirmed", id);
  messages_[id].confirmed_at = now();
  if (now() - messages_[id].published_at > 500ms) world_.slow_confirm_at = now();
  ++confirmed_;
}

void Ledger::refused(MessageId id) const {
  trace(Verbosity::kMessages, "message {} is refused", id);
  const Message& message = messages_[id];
  const auto may_refuse = [this](const Queue* queue) {
    return queue->settings.has("overflow") || world_.may_have_lost(*queue);
  };
  if (!world_.is_calm_since(message.published_at) ||
      std::ranges::any_of(message.queues, may_refuse))
    return;
  violate(7, "message {} is refused while all is calm", id);
}

void Ledger::returned(MessageId id) {
  if (messages_[id].may_be_early) messages_[id].queues.clear();
  for (const Queue* queue : messages_[id].queues) {
    if (world_.may_be_gone(*queue)) continue;
    violate(1, "message {} was returned, although it is routed to {}", id, queue->name);
  }
}

MessageId Ledger::delivered(Queue& queue, const Received& delivery, Progress& seen, Time asked_at) {
  const MessageId id = id_of(delivery);
  trace(Verbosity::kMessages, "message {} comes from {}{}", id, queue.name,
        delivery.redelivered ? ", redelivered" : "");
  Copy& copy = queue.copies[id];
  ++copy.deliveries;
  queue.last_delivery_at = now();
  const bool may_repeat = queue.is_target || messages_[id].is_relayed;
  if (queue.is_stream() || may_repeat || world_.may_have_lost(queue)) return id;
  check_timing(queue, id, asked_at);
  const bool may_be_back =
      copy.is_purged_without_replicas && world_.has_failed_writes && world_.has_restarted;
  if (copy.removed_at < asked_at && !may_be_back) {
    violate(4, "{} delivers message {}, whose removal it had confirmed at {:.6f} s", queue.name, id,
            seconds(copy.removed_at));
  }
  check_flag(queue, id, delivery.redelivered, seen);
  if (copy.deliveries != 1 || !delivery.redelivered) return id;
  if (messages_[id].published_at >= queue.undisturbed_since) {
    violate(3, "{} has flagged message {} in a planned change of leader", queue.name, id);
  }
  check_needless_flags(queue);
  return id;
}

void Ledger::placed(Queue& stream, std::int64_t offset, MessageId id) const {
  if (world_.may_be_gone(stream)) return;
  const auto [known, is_new] = stream.offsets.try_emplace(offset, id);
  if (known->second != id) {
    violate(2, "{} had message {} at offset {}, and now has {}", stream.name, known->second, offset,
            id);
  }
  const Message& message = messages_[id];
  const bool may_repeat = message.is_relayed || stream.is_target || stream.has_lost_majority;
  if (!is_new || ++stream.copies[id].offsets <= message.sendings || may_repeat) return;
  violate(3, "{} has stored message {} once more, at offset {}", stream.name, id, offset);
}

// The first delivery may reach its client after the second, so only the number of unflagged ones
// says something.
void Ledger::check_flag(Queue& queue, MessageId id, bool redelivered, Progress& seen) const {
  // A queue without other replicas goes on delivering while its disk takes no record of that.
  redelivered |= queue.was_single && world_.has_failed_writes && world_.has_restarted;
  if (!redelivered && std::exchange(queue.copies[id].came_unflagged, true)) {
    violate(3, "{} has delivered message {} twice without the flag", queue.name, id);
  }
  const Message& message = messages_[id];
  const std::tuple lane(message.publisher, message.priority,
                        queue.rules.was_grouped ? message.group : 0);
  const bool keeps_place = message.due_at == 0s || (message.group != 0 && queue.rules.group_limit);
  if (!redelivered && keeps_place && seen[lane] > id) {
    violate(3, "{} delivers message {} after {} without the flag", queue.name, id, seen[lane]);
  }
  seen[lane] = std::max(seen[lane], id);
  queue.progress[lane] = std::max(queue.progress[lane], id);
}

// A leader whose clock was ahead for a while may deliver early.
void Ledger::check_timing(Queue& queue, MessageId id, Time asked_at) const {
  const Message& message = messages_[id];
  const bool waits = message.has_standard_time ? queue.settings.type == QueueType::kQuorum
                                               : queue.rules.reads_time_header;
  const auto is_early = [&](Node& node) { return node.machine().wall_clock() < message.due_at; };
  if (waits && std::ranges::all_of(world_.nodes, is_early) && !world_.has_moved_clocks)
    violate(11, "{} delivers message {} before its time", queue.name, id);
  if (!queue.rules.fits_rate(std::max(asked_at, message.published_at)))
    violate(11, "{} exceeds its rate with message {}", queue.name, id);
}

// A disturbance may change the leader several times. A single replica flags all its messages after
// a power loss, as a single node does.
void Ledger::check_needless_flags(Queue& queue) const {
  constexpr std::uint64_t kConstant = 32, kPriorities = 3, kChangesOfLeader = 3;
  if (queue.settings.type != QueueType::kQuorum) return;
  if (queue.was_single && std::ranges::any_of(world_.nodes, &Node::has_lost_power)) return;
  const std::uint64_t changes = kChangesOfLeader * world_.disturbances;
  const std::uint64_t most =
      queue.consumer_credit + changes * kPriorities * (queue.consumer_credit + kConstant);
  if (++queue.flagged_at_first <= most) return;
  violate(3, "{} has flagged more than {} messages that no consumer had seen", queue.name, most);
}

// A message that a consumer holds is not purged, and clients cannot know which those are.
void Ledger::purged(Queue& queue, Time began) {
  if (queue.consumer_credit != 0 || queue.shovelled_to) return;
  for (MessageId id = 0; id != messages_.size(); ++id) {
    const Message& message = messages_[id];
    if (message.confirmed_at < began && std::ranges::count(message.queues, &queue) != 0) {
      queue.note_purge(id);
    }
  }
}

std::vector<MessageId> Ledger::untouched(const Queue& queue, Time before) const {
  const bool has_takers = queue.consumer_credit != 0 && !queue.is_stream();
  return has_takers ? std::vector<MessageId>() : confirmed_for(queue, before);
}

std::vector<MessageId> Ledger::undelivered(const Queue& queue, Time before) const {
  std::vector<MessageId> ids = confirmed_for(queue, before);
  std::erase_if(
      ids, [&](MessageId id) { return queue.copies.contains(id) || !messages_[id].is_persistent; });
  return ids;
}

std::vector<MessageId> Ledger::confirmed_for(const Queue& queue, Time before) const {
  std::vector<MessageId> ids;
  if (queue.limits.any() || queue.moved_to) return ids;
  for (MessageId id = 0; id != messages_.size(); ++id) {
    const Message& message = messages_[id];
    if (message.confirmed_at >= before || message.expires || message.is_relayed) continue;
    if (std::ranges::count(message.queues, &queue) != 0 && !is_excused(queue, message)) {
      ids.push_back(id);
    }
  }
  return ids;
}

bool Ledger::is_excused(const Queue& queue, const Message& message) const {
  if (world_.may_be_gone(queue) || message.published_at <= queue.purged_until()) return true;
  if ((message.is_relayed || queue.is_target) && queue.purged_until() >= 0s) return true;
  const bool is_stored = message.is_persistent || queue.settings.type != QueueType::kClassic;
  if (queue.had_auto_ack && message.published_at <= world_.clients_left_at) return true;
  return !is_stored && world_.disturbances != 0;
}

bool Ledger::may_have_dropped(const Queue& queue, const Message& message) const {
  const Limits& limits = queue.limits;
  // The copies and the times of messages that another queue passes on are unknown.
  if (queue.is_target || message.is_relayed) return limits.any();
  if (limits.has_short_age) return true;
  if (limits.returns && queue.consumer_credit != queue.drain_credit) return true;
  return (limits.messages || limits.bytes) && may_have_pushed_out(queue, message);
}

// A queue drops from its head, so the message and those that may be behind it must exceed a limit.
bool Ledger::may_have_pushed_out(const Queue& queue, const Message& message) const {
  // A body begins with the message's id. A stream also counts the properties and its own framing.
  const std::int64_t overhead = queue.is_stream() ? 400 : 8;
  // A stream deletes whole chunks, so the earlier messages of the same chunk count too.
  std::int64_t room_in_front = queue.is_stream() ? std::int64_t{kChunkTargetBytes} : 0;
  std::int64_t count = 0, bytes = 0;
  for (auto other = messages_.rbegin(); other != messages_.rend(); ++other) {
    if (std::ranges::count(other->queues, &queue) == 0) continue;
    if (other->is_relayed) return true;
    const bool is_earlier = other->confirmed_at < message.published_at && other->sendings == 1;
    // An earlier message counts too while it is passed over, or waits for a retry.
    const bool may_stay = queue.rules.had_retries || queue.rules.was_grouped || other->due_at != 0s;
    if (is_earlier && other->priority == message.priority && (queue.is_stream() || !may_stay)) {
      if (room_in_front <= 0) continue;
      room_in_front -= static_cast<std::int64_t>(other->size);
    }
    bytes += (static_cast<std::int64_t>(other->size) + overhead) * other->sendings;
    if (++count > queue.limits.messages.value_or(kOutOfReach) ||
        bytes > queue.limits.bytes.value_or(kOutOfReach))
      return true;
  }
  return false;
}

const Queue* Ledger::loser(const Queue& queue, MessageId id) const {
  constexpr unsigned kNearDefaultDeliveryLimit = 10;
  const Message& message = messages_[id];
  const auto found = queue.copies.find(id);
  const Copy copy = found == queue.copies.end() ? Copy{} : found->second;
  const bool stays_for_shovel = queue.is_stream() && queue.shovelled_to;
  if ((copy.is_acked && !stays_for_shovel) || is_excused(queue, message)) return nullptr;
  if (queue.moved_to && !loser(*queue.moved_to, id)) return nullptr;
  const bool may_be_dead = copy.is_rejected || may_have_dropped(queue, message) ||
                           message.expires || copy.deliveries >= kNearDefaultDeliveryLimit;
  if (!may_be_dead) return queue.shovelled_to ? loser(*queue.shovelled_to, id) : &queue;
  const bool must_arrive = queue.settings.keeps_dead_letters() ||
                           (queue.settings.has("dead-letter-exchange") && world_.disturbances == 0);
  if (!must_arrive || queue.shovelled_to || queue.is_target) return nullptr;
  for (const Queue* target : queue.dead_letter_queues) {
    if (lacks_dead_letter(*target, id)) return target;
  }
  return nullptr;
}

bool Ledger::lacks_dead_letter(const Queue& target, MessageId id) const {
  const bool has_arrived = target.copies.contains(id) && target.copies.at(id).deliveries != 0;
  if (has_arrived || target.limits.any() || is_excused(target, messages_[id])) return false;
  return !target.moved_to || lacks_dead_letter(*target.moved_to, id);
}

bool Ledger::misses_messages() const {
  for (MessageId id = 0; id != messages_.size(); ++id) {
    if (messages_[id].confirmed_at == os::kNever) continue;
    const auto has_lost_it = [&](const Queue* queue) { return loser(*queue, id) != nullptr; };
    if (std::ranges::any_of(messages_[id].queues, has_lost_it)) return true;
  }
  return false;
}

void Ledger::check_nothing_is_lost() const {
  for (MessageId id = 0; id != messages_.size(); ++id) {
    const Message& message = messages_[id];
    if (message.confirmed_at == os::kNever) continue;
    for (const Queue* queue : message.queues) {
      const Queue* lost_by = loser(*queue, id);
      if (!lost_by) continue;
      const bool was_stored = lost_by != queue || message.is_relayed || queue->copies.contains(id);
      violate(was_stored ? 2 : 1,
              "{} lacks message {}, published to {} at {:.6f} s and confirmed at {:.6f} s",
              lost_by->name, id, queue->name, seconds(message.published_at),
              seconds(message.confirmed_at));
    }
  }
}

}  // namespace coney::sim::cluster
