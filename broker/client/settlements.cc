#include "broker/client/settlements.h"

#include <algorithm>

namespace coney {

void Settlements::settle(DeliveryTag tag, bool multiple, Settlement settlement) {
  const Unacked* named = unacked_.find(tag);
  const bool outstanding = named && !named->in_transaction;
  const bool all = multiple && tag == 0;
  if (!outstanding && !all && !unacked_.may_be_late(tag)) {
    return client_.fail(channel_error(ReplyCode::kPreconditionFailed,
                                      "unknown delivery tag " + std::to_string(tag)));
  }
  if (uncommitted_.transactional) return settle_at_commit(tag, multiple, settlement);
  if (consumers_.has_timed_out()) [[unlikely]]
    consumers_.settled_late(multiple ? 0 : tag, all ? UINT64_MAX : tag);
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

void Settlements::settle_annotated(DeliveryTag tag, Settlement settlement,
                                   std::string_view annotations) {
  assert(settlement != Settlement::kAcknowledge);
  const Unacked* named = unacked_.find(tag);
  if (!named || named->stream || named->limited || uncommitted_.transactional)
    return settle(tag, false, settlement);
  const Unacked taken = unacked_.take(tag);
  client_.shard().routes().settle(
      AnnotatedSettleMail{taken.queue, taken.position, settlement, std::string(annotations)});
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

// ---- queues ----

void Settlements::tell_collected(UnackedRuns& runs, Settlement settlement) {
  if (runs.runs.empty()) return;
  UnackedRuns told = std::exchange(runs, {});
  tell_queues(told, settlement);
  told.runs.clear();
  if (runs.runs.empty()) runs = std::move(told);  // Its memory is used again.
}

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
      client_.shard().routes().give_credit({first.queue, consumer, count});
    } else if (more && runs[at + 1].first.position == first.position + count) {
      untold += count;
    } else {
      client_.shard().routes().settle(
          {first.queue, first.position - untold, untold + count, settlement, more});
      untold = 0;
    }
  }
  if (limited != 0 && consumers_.limit().take_starved()) consumers_.resume_all();
}

}  // namespace coney
