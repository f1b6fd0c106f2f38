#include "broker/queue/local/queue_measurement.h"

#include <algorithm>
#include <cstdint>

#include "broker/base/steady_time.h"
#include "broker/queue/core/message_sorter.h"
#include "broker/queue/local/message_queue.h"

namespace coney {
namespace {

// A message that waits for its time is not ready. Behind many of them, the age is unknown.
std::optional<QueuePosition> oldest_ready(QueueCore& core, QueueLevel level, MessageLane& lane) {
  constexpr int kLongestLook = 256;
  MessageSorter* const sorter = core.choice().sorter();
  QueuePosition at = sorter && lane.parking() && !lane.has_returned()
                         ? lane.parking()->parked.first()
                         : PositionBits::kNone;
  for (int n = 0; at != PositionBits::kNone && n != kLongestLook;
       ++n, at = lane.parking()->parked.next(at + 1)) {
    if (!sorter->order().timetable().contains(at_level(level, at))) return at;
  }
  if (lane.ready_count() == 0) return std::nullopt;
  return lane.has_next_entry() ? lane.peek() : lane.next_fresh();
}

void measure_age(MessageLane& lane, QueuePosition oldest, QueueHost& host, QueueGauges& gauges) {
  const auto arrived = lane.arrivals().of(oldest);
  if (!arrived) return;
  const std::uint64_t at = steady_time() - age_of(arrived, host.uptime()).least;
  if (gauges.oldest_ready_at == 0 || at < gauges.oldest_ready_at) gauges.oldest_ready_at = at;
}

void measure_lanes(MessageQueue& queue, QueueGauges& gauges) {
  QueueCore& core = queue.core();
  std::uint64_t paged = 0, paged_bytes = 0, resident = 0;
  core.lanes().for_each([&](QueueLevel level, MessageLane& lane) {
    gauges.message_bytes_unacknowledged += lane.unacked_bytes();
    gauges.messages_persistent += lane.tracked_count();
    paged += lane.paged_count() + lane.hollow_count() + lane.shelved_count();
    paged_bytes += lane.paged_bytes() + lane.hollow_bytes() + lane.shelved_bytes();
    resident += lane.resident_bytes() + lane.parked_memory();
    if (const auto oldest = oldest_ready(core, level, lane))
      measure_age(lane, *oldest, queue.host(), gauges);
  });
  const std::uint64_t messages = core.length() + gauges.messages_unacknowledged;
  const std::uint64_t bytes = gauges.message_bytes_ready + gauges.message_bytes_unacknowledged;
  gauges.messages_persistent = std::min(gauges.messages_persistent, messages);
  gauges.messages_ram = messages - std::min(paged, messages);
  gauges.message_bytes_ram = bytes - std::min(paged_bytes, bytes);
  // Persistent messages are not told apart by their size.
  gauges.message_bytes_persistent =
      messages == 0 ? 0
                    : static_cast<std::uint64_t>(static_cast<double>(bytes) *
                                                 static_cast<double>(gauges.messages_persistent) /
                                                 static_cast<double>(messages));
  gauges.memory = sizeof queue +
                  std::min(gauges.message_bytes_unacknowledged, gauges.message_bytes_ram) +
                  resident + gauges.messages_ram * sizeof(MessageLane::Entry);
  if (QueueAnnotations* annotations = queue.find_annotations())
    gauges.memory += annotations->table().bytes();
}

GroupReport report_of(MessageQueue& queue, const DeliveryOrder::GroupFacts& group) {
  GroupReport report{group.key, group.queued, group.out};
  if (!group.longest_out) return report;
  QueueCore& core = queue.core();
  const MessageLane::Entry& entry =
      *core.lanes().of(*group.longest_out).find(place_of(*group.longest_out));
  if (!entry.is_hollow())
    report.key = core.choice().sorter()->key_of(*entry.message).substr(0, UINT8_MAX);
  if (entry.state() != MessageLane::State::kUnacked) return report;
  if (group.is_at_limit && group.queued != 0)
    report.blocked_at = steady_time() - (queue.host().uptime() - group.out_since);
  if (const ConsumerKey* holder = core.holder(entry)) report.holder = queue.client_of(*holder);
  report.awaits_retry = core.whose(entry) == QueueCore::Whose::kDelayed;
  return report;
}

void measure_rules(MessageQueue& queue, QueueGauges& gauges) {
  constexpr std::size_t kGroupsOfEachKind = 10;
  QueueCore& core = queue.core();
  MessageSorter* const sorter = core.choice().sorter();
  gauges.delivery.assign(1, {});
  DeliveryReport& report = gauges.delivery.front();
  report.holds_back = gauges.messages_ready != 0 && core.consumers().has_listed(INT32_MIN);
  if (!sorter) return;
  DeliveryOrder& order = sorter->order();
  gauges.memory += order.memory();
  report.is_full = sorter->is_full();
  report.groups = order.group_count();
  for (const auto& group : order.notable_groups(kGroupsOfEachKind))
    report.notable_groups.push_back(report_of(queue, group));
  report.next_due_at = order.timetable().next_time().value_or(0);
  if (report.next_due_at == 0) return;
  report.measured_at = queue.host().wall_time();
  std::array times = DeliveryReport::kHorizons;
  for (std::uint64_t& time : times) time += report.measured_at;
  report.due = order.timetable().count_by(times);
}

void measure_quorum(MessageQueue& queue, QueueGauges& gauges) {
  QueueCore& core = queue.core();
  MessageSorter* const sorter = core.choice().sorter();
  core.lanes().for_each([&](QueueLevel level, const MessageLane& lane) {
    gauges.messages_ready_returned += lane.ready_count() - lane.fresh_count();
    const std::uint64_t waiting = sorter ? sorter->order().timetable().size_at(level) : 0;
    if (const std::uint64_t count = lane.fresh_count() + lane.parked_count() - waiting)
      gauges.messages_by_priority.push_back({level, count});
  });
  gauges.messages_persistent += gauges.messages_dlx;
  gauges.message_bytes_persistent += gauges.message_bytes_dlx;
}

}  // namespace

void measure_queue(MessageQueue& queue, QueueGauges& gauges) {
  QueueCore& core = queue.core();
  gauges.messages_ready = core.ready_count();
  gauges.messages_unacknowledged = core.unacked_count();
  gauges.message_bytes_ready = core.ready_bytes();
  gauges.messages_delayed = core.delayed_count();
  gauges.consumers = core.consumers().count();
  gauges.serves = gauges.messages_ready == 0;
  gauges.paused = core.is_paused();
  if (const ConsumerKey* active = core.consumers().active())
    gauges.active_consumer = queue.client_of(*active);
  gauges.head_message_timestamp = queue.cache().head_timestamp();
  measure_lanes(queue, gauges);
  if (core.choice().has_rules()) measure_rules(queue, gauges);
  if (const PendingLetters* letters = queue.lanes().pending_letters()) {
    gauges.messages_dlx = letters->count();
    gauges.message_bytes_dlx = letters->bytes();
  }
  if (core.settings().type == QueueType::kQuorum) measure_quorum(queue, gauges);
}

}  // namespace coney
