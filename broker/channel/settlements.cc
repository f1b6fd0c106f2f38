#include "broker/channel/settlements.h"

#include <algorithm>

#include "amqp/frame.h"

namespace coney {
namespace {

constexpr std::size_t kAckSize = amqp::kFrameOverhead + 13;

// Returns 0 unless `bytes` begin with this channel's basic.ack without `multiple`.
DeliveryTag tag_of_single_ack(std::string_view bytes, ChannelNumber channel) {
  const amqp::FrameRead read = amqp::read_frame(bytes, kAckSize - amqp::kFrameOverhead);
  if (read.consumed != kAckSize || read.status != amqp::FrameStatus::kFrame ||
      read.frame.channel != channel ||
      read.frame.type != static_cast<std::uint8_t>(amqp::FrameType::kMethod))
    return 0;
  amqp::Decoder decoder(read.frame.payload);
  if (decoder.u32() != amqp::BasicAck::kMethod.id.packed()) return 0;
  const DeliveryTag tag = decoder.u64();
  return decoder.u8() == 0 ? tag : 0;
}

}  // namespace

// ---- methods ----

[[gnu::flatten]] std::size_t Settlements::take_acks(std::string_view bytes) {
  const ChannelNumber channel = client_.channel();
  DeliveryTag tag = tag_of_single_ack(bytes, channel);
  if (tag == 0 || uncommitted_.transactional || client_.closing() ||
      !client_.connection().takes_messages())
    return 0;
  UnackedRuns settled = std::move(settled_);
  settled.runs.clear();
  std::size_t taken = 0;
  for (; tag != 0 && unacked_.find(tag); tag = tag_of_single_ack(bytes.substr(taken), channel)) {
    settled.add(unacked_.take(tag));
    taken += kAckSize;
  }
  tell_queues(settled, Settlement::kAcknowledge);
  settled_ = std::move(settled);
  return taken;
}

void Settlements::settle(DeliveryTag tag, bool multiple, Settlement settlement) {
  const Unacked* named = unacked_.find(tag);
  const bool outstanding = named && !named->in_transaction;
  const bool all = multiple && tag == 0;
  if (!outstanding && !all && !unacked_.may_be_late(tag)) {
    return client_.fail(channel_error(ReplyCode::kPreconditionFailed,
                                      "unknown delivery tag " + std::to_string(tag)));
  }
  if (uncommitted_.transactional) return settle_at_commit(tag, multiple, settlement);
  // Queues may deliver, and end in here again, while they are told.
  UnackedRuns settled = std::move(settled_);
  settled.runs.clear();
  if (multiple) {
    unacked_.take_up_to(tag, settled);
  } else if (outstanding) {
    settled.add(unacked_.take(tag));
  }
  tell_queues(settled, settlement);
  settled_ = std::move(settled);
}

void Settlements::settle_at_commit(DeliveryTag tag, bool multiple, Settlement settlement) {
  const auto mark = [&](DeliveryTag each, Unacked& delivery) {
    if (std::exchange(delivery.in_transaction, true)) return;
    uncommitted_.settled.emplace_back(each, settlement);
  };
  if (multiple) return unacked_.visit(tag, mark);
  if (Unacked* delivery = unacked_.find(tag)) mark(tag, *delivery);
}

void Settlements::requeue_all(Settlement how) {
  UnackedRuns settled;
  unacked_.visit(0, [&](DeliveryTag each, const Unacked& delivery) {
    if (!delivery.in_transaction) settled.add(unacked_.take(each));
  });
  tell_queues(settled, how);
}

void Settlements::on(const amqp::BasicRecover& recover) {
  if (!recover.requeue) {
    return client_.fail(connection_error(ReplyCode::kNotImplemented, "requeue=false"));
  }
  // The client sees recover-ok before the messages come again.
  client_.send(amqp::BasicRecoverOk{});
  requeue_all(Settlement::kGiveBack);
}

void Settlements::on(const amqp::BasicRecoverAsync& recover) {
  if (!recover.requeue) {
    return client_.fail(connection_error(ReplyCode::kNotImplemented, "requeue=false"));
  }
  requeue_all(Settlement::kGiveBack);
}

// ---- queues ----

// A queue is told when more follow: what comes back together is in its order again before any of it
// is delivered. Whatever became of the messages of a stream, they stay there.
void Settlements::tell_queues(UnackedRuns& settled, Settlement settlement) {
  auto& runs = settled.runs;
  std::uint64_t limited = 0;
  for (const auto& [first, count] : runs) {
    limited += first.limited ? count : 0;
    if (settlement == Settlement::kAcknowledge) stats_.acknowledged(first.queue, count);
  }
  if (limited != 0) consumers_.limit().give_back(static_cast<std::int32_t>(limited));
  if (settlement != Settlement::kAcknowledge && runs.size() > 1) {
    std::ranges::stable_sort(runs, {}, [](const UnackedRuns::Run& run) { return run.first.queue; });
  }
  std::uint64_t untold = 0;  // positions in front of this run, of other consumers
  for (std::size_t at = 0; at != runs.size(); ++at) {
    const auto& [first, count] = runs[at];
    const bool more = at + 1 != runs.size() && runs[at + 1].first.queue == first.queue;
    if (first.stream) {
      const ConsumerKey consumer{client_.id().connection, client_.channel(), first.consumer};
      client_.shard().give_credit({first.queue, consumer, count});
    } else if (more && runs[at + 1].first.position == first.position + count) {
      untold += count;
    } else {
      client_.shard().settle(
          {first.queue, first.position - untold, untold + count, settlement, more});
      untold = 0;
    }
  }
  if (limited != 0 && consumers_.limit().take_starved()) consumers_.resume_all();
}

}  // namespace coney
