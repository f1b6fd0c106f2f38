#include "tests/sim/cluster/consumer.h"

namespace coney::sim::cluster {

Consumer::Consumer(World& world, Client& client, Queue& queue, const ConsumerOptions& options)
    : world_(world),
      client_(client),
      queue_(queue),
      options_(options),
      began_(now()),
      seen_(queue.progress),
      next_offset_(options.first_offset.value_or(0)) {
  constexpr std::uint64_t kUnlimitedCredit = 32768;
  client.on_delivery = std::bind_front(&Consumer::take, this);
  if (options.in_transactions) client.call<amqp::TxSelectOk>(amqp::TxSelect{});
  client.call<amqp::BasicQosOk>(
      amqp::BasicQos{.prefetch_count = options.prefetch, .global = options.shares_prefetch});
  queue.consumer_credit +=
      options.prefetch == 0 || options.no_ack ? kUnlimitedCredit : options.prefetch;
  queue.had_auto_ack |= options.no_ack;
  amqp::Table table = options.arguments;
  if (queue.is_stream() && options.first_offset) {
    table.set("x-stream-offset", amqp::Value::int64(*options.first_offset));
  }
  const std::string arguments = encoded(table);
  client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = queue.name,
                                                       .consumer_tag = "c",
                                                       .no_ack = options.no_ack,
                                                       .exclusive = options.exclusive,
                                                       .arguments = arguments});
}

void Consumer::take(const Delivery& delivery) {
  const MessageId id = world_.ledger.delivered(queue_, delivery, seen_, began_);
  if (queue_.is_stream()) check_offset(delivery, id);
  if (options_.no_ack || queue_.is_stream()) queue_.copies[id].is_acked = true;
  if (!options_.no_ack) unsettled_.emplace_back(delivery.tag, id);
}

void Consumer::check_offset(const Delivery& delivery, MessageId id) {
  const std::int64_t offset = delivery.headers().find("x-stream-offset")->as_integer().value();
  const std::int64_t expected = std::exchange(next_offset_, offset + 1);
  if (world_.may_be_gone(queue_)) return;
  const bool is_filtered = options_.arguments.find("x-stream-filter") != nullptr;
  if (is_filtered && filter_value_of(id) != "rare") {
    violate(11, "{} delivers message {} against the filter", queue_.name, id);
  }
  // A message that was refused because of a failed write has used up an offset all the same.
  const bool may_have_holes =
      (queue_.was_single && world_.has_failed_writes && world_.has_restarted) ||
      world_.has_lost_only_log || queue_.has_lost_majority;
  const bool may_begin_later = !options_.first_offset || queue_.purged_at >= 0s;
  const bool may_skip =
      queue_.limits.any() || is_filtered || may_have_holes || (may_begin_later && expected == 0);
  if (offset < expected || (offset > expected && !may_skip)) {
    violate(offset < expected ? 3 : 2, "{} delivers offset {} in place of {}", queue_.name, offset,
            expected);
  }
  const MessageId known = queue_.offsets.try_emplace(offset, id).first->second;
  if (known == id) return;
  violate(2, "{} had message {} at offset {}, and now has {}", queue_.name, known, offset, id);
}

std::vector<MessageId> Consumer::unsettled_messages() const {
  std::vector<MessageId> ids;
  for (const auto& [tag, id] : unsettled_) ids.push_back(id);
  return ids;
}

void Consumer::settle(Verdict verdict) {
  const auto [tag, id] = unsettled_.front();
  unsettled_.pop_front();
  trace(Verbosity::kMessages, "message {} is {}", id,
        std::array{"acked", "requeued", "failed", "rejected"}[static_cast<std::size_t>(verdict)]);
  switch (verdict) {
    case Verdict::kAck:
      queue_.copies[id].is_acked = true;
      if (options_.in_transactions) uncommitted_.push_back(id);
      return client_.send(amqp::BasicAck{tag});
    case Verdict::kRequeue:
      return client_.send(amqp::BasicNack{.delivery_tag = tag, .requeue = true});
    case Verdict::kFail:
      return client_.send(amqp::BasicReject{tag, true});
    case Verdict::kReject:
      queue_.copies[id].is_rejected = true;
      return client_.send(amqp::BasicReject{tag, false});
  }
}

void Consumer::ack_all() {
  if (unsettled_.empty() || !aside_.empty()) return;
  client_.send(amqp::BasicAck{unsettled_.back().first, true});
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
  client_.call<amqp::TxCommitOk>(amqp::TxCommit{});
  for (const MessageId id : acked) queue_.copies[id].remove(now());
}

}  // namespace coney::sim::cluster
