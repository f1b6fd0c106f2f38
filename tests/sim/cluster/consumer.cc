#include "tests/sim/cluster/consumer.h"

namespace coney::sim::cluster {

Consumer::Consumer(World& world, Session& session, Queue& queue, const ConsumerOptions& options)
    : world_(world),
      session_(session),
      queue_(queue),
      options_(options),
      began_(now()),
      seen_(queue.progress),
      next_offset_(options.first_offset.value_or(0)) {
  constexpr std::uint64_t kUnlimitedCredit = 32768;
  if (options.in_transactions) session.begin_transactions();
  session.limit_unsettled(options.prefetch, options.shares_prefetch);
  queue.consumer_credit +=
      options.prefetch == 0 || options.no_ack ? kUnlimitedCredit : options.prefetch;
  queue.had_auto_ack |= options.no_ack;
  session.subscribe(subscription(), std::bind_front(&Consumer::take, this));
}

Subscription Consumer::subscription() const {
  Subscription wanted{.queue = queue_.name,
                      .is_presettled = options_.no_ack,
                      .is_exclusive = options_.exclusive,
                      .ends_at_failover = options_.ends_at_failover,
                      .priority = options_.priority,
                      .filter = options_.filter};
  if (!queue_.is_stream()) return wanted;
  wanted.start = options_.start;
  if (options_.first_offset) wanted.start = {StreamStart::Kind::kOffset, *options_.first_offset};
  return wanted;
}

void Consumer::take(const Received& delivery) {
  const MessageId id = world_.ledger.delivered(queue_, delivery, seen_, began_);
  if (queue_.is_stream()) check_offset(delivery.offset.value(), id);
  if (options_.no_ack || queue_.is_stream()) queue_.copies[id].is_acked = true;
  if (queue_.rules.group_limit) check_group_limit(id);
  if (!options_.no_ack) unsettled_.emplace_back(delivery.tag, id);
}

// After a fault, a message may have been taken from a consumer that does not know it. The queue
// then delivers that message again before it goes on with the group, unless it drops the message.
void Consumer::check_group_limit(MessageId id) const {
  const Message& message = world_.ledger[id];
  if (message.group == 0 || queue_.is_target || world_.may_have_lost(queue_)) return;
  const bool may_be_dropped = queue_.limits.any() || queue_.purged_until() >= 0s ||
                              queue_.moved_to || queue_.shovelled_to || queue_.had_auto_ack;
  const auto is_held = [&](const auto& each) {
    const Message& held = world_.ledger[each.second];
    if (held.group != message.group || each.second == id) return false;
    if (world_.disturbances == 0) return true;
    return !may_be_dropped && !held.expires && !held.is_relayed &&
           held.priority == message.priority && held.publisher == message.publisher &&
           each.second < id && queue_.copies.at(each.second).deliveries == 1 &&
           queue_.rules.group_limit == 1;
  };
  if (std::ranges::count_if(unsettled_, is_held) + std::ranges::count_if(aside_, is_held) >=
      *queue_.rules.group_limit)
    violate(3, "{} delivers message {} while its group is closed", queue_.name, id);
}

void Consumer::check_offset(std::int64_t offset, MessageId id) {
  const std::int64_t expected = std::exchange(next_offset_, offset + 1);
  if (world_.may_be_gone(queue_)) return;
  const bool is_filtered = options_.filter.has_value();
  if (is_filtered && filter_value_of(id) != options_.filter) {
    violate(11, "{} delivers message {} against the filter", queue_.name, id);
  }
  const bool may_have_holes = world_.may_have_holes(queue_);
  const bool may_begin_later = !options_.first_offset || queue_.purged_at >= 0s;
  const bool may_skip =
      queue_.limits.any() || is_filtered || may_have_holes || (may_begin_later && expected == 0);
  if (offset < expected || (offset > expected && !may_skip)) {
    violate(offset < expected ? 3 : 2, "{} delivers offset {} in place of {}", queue_.name, offset,
            expected);
  }
  world_.ledger.placed(queue_, offset, id);
}

std::vector<MessageId> Consumer::unsettled_messages() const {
  std::vector<MessageId> ids;
  ids.reserve(unsettled_.size());
  for (const auto& [tag, id] : unsettled_) ids.push_back(id);
  return ids;
}

void Consumer::settle(Verdict verdict) {
  const auto [tag, id] = unsettled_.front();
  unsettled_.pop_front();
  trace(Verbosity::kMessages, "message {} is {}", id,
        std::array{"acked", "requeued", "failed", "rejected"}[static_cast<std::size_t>(verdict)]);
  if (verdict == Verdict::kAck) {
    queue_.copies[id].is_acked = true;
    if (options_.in_transactions) uncommitted_.push_back(id);
  }
  if (verdict == Verdict::kReject) queue_.copies[id].is_rejected = true;
  session_.settle(tag, verdict);
}

void Consumer::ack_all() {
  if (unsettled_.empty() || !aside_.empty()) return;
  session_.ack_up_to(unsettled_.back().first);
  for (const auto& [tag, id] : std::exchange(unsettled_, {})) {
    trace(Verbosity::kMessages, "message {} is acked", id);
    queue_.copies[id].is_acked = true;
    if (options_.in_transactions) uncommitted_.push_back(id);
  }
}

void Consumer::set_aside() {
  aside_.push_back(unsettled_.front());
  unsettled_.pop_front();
}

void Consumer::take_up() {
  for (; !aside_.empty(); aside_.pop_back()) unsettled_.push_front(aside_.back());
}

void Consumer::commit() {
  if (!options_.in_transactions) return;
  const std::vector<MessageId> acked = std::exchange(uncommitted_, {});
  session_.commit();
  for (const MessageId id : acked) queue_.copies[id].remove(now());
}

}  // namespace coney::sim::cluster
