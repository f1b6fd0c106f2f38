#include "tests/sim/cluster/consumer.h"

namespace coney::sim::cluster {

Consumer::Consumer(World& world, Client& client, Queue& queue, const ConsumerOptions& options)
    : world_(world),
      client_(client),
      queue_(queue),
      options_(options),
      began_(now()),
      seen_(queue.progress),
      next_offset_(options.first_offset) {
  constexpr std::uint64_t kUnlimitedCredit = 32768;
  client.on_delivery = std::bind_front(&Consumer::take, this);
  if (options.in_transactions) client.call<amqp::TxSelectOk>(amqp::TxSelect{});
  client.call<amqp::BasicQosOk>(amqp::BasicQos{.prefetch_count = options.prefetch});
  queue.consumer_credit +=
      options.prefetch == 0 || options.no_ack ? kUnlimitedCredit : options.prefetch;
  queue.had_auto_ack |= options.no_ack;
  amqp::Table table;
  if (queue.is_stream()) table.set("x-stream-offset", amqp::Value::int64(options.first_offset));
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
  if (offset < expected || (offset > expected && !queue_.may_drop)) {
    violate(offset < expected ? 3 : 2, "{} delivers offset {} in place of {}", queue_.name, offset,
            expected);
  }
  const MessageId known = queue_.offsets.try_emplace(offset, id).first->second;
  if (known == id) return;
  violate(2, "{} had message {} at offset {}, and now has {}", queue_.name, known, offset, id);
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
  if (unsettled_.empty()) return;
  client_.send(amqp::BasicAck{unsettled_.back().first, true});
  for (const auto& [tag, id] : std::exchange(unsettled_, {})) {
    trace(Verbosity::kMessages, "message {} is acked", id);
    queue_.copies[id].is_acked = true;
    if (options_.in_transactions) uncommitted_.push_back(id);
  }
}

void Consumer::commit() {
  if (!options_.in_transactions) return;
  const std::vector<MessageId> acked = std::exchange(uncommitted_, {});
  client_.call<amqp::TxCommitOk>(amqp::TxCommit{});
  for (const MessageId id : acked) {
    queue_.copies[id].removed_at = std::min(queue_.copies[id].removed_at, now());
  }
}

}  // namespace coney::sim::cluster
