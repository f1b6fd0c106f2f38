#include "broker/queue/local/queue_measurement.h"

#include <algorithm>
#include <cstdint>

#include "broker/base/steady_time.h"
#include "broker/queue/local/message_queue.h"

namespace coney {
namespace {

void measure_age(MessageLane& lane, QueueHost& host, QueueGauges& gauges) {
  if (lane.ready_count() == 0) return;
  const auto arrived = lane.arrivals().of(lane.has_next_entry() ? lane.peek() : lane.next_fresh());
  if (!arrived) return;
  const std::uint64_t at = steady_time() - age_of(arrived, host.uptime()).least;
  if (gauges.oldest_ready_at == 0 || at < gauges.oldest_ready_at) gauges.oldest_ready_at = at;
}

void measure_lanes(MessageQueue& queue, QueueGauges& gauges) {
  QueueCore& core = queue.core();
  std::uint64_t paged = 0, paged_bytes = 0, resident = 0;
  core.lanes().for_each([&](QueueLevel, MessageLane& lane) {
    gauges.message_bytes_unacknowledged += lane.unacked_bytes();
    gauges.messages_persistent += lane.tracked_count();
    paged += lane.paged_count() + lane.hollow_count();
    paged_bytes += lane.paged_bytes() + lane.hollow_bytes();
    resident += lane.resident_bytes();
    measure_age(lane, queue.host(), gauges);
  });
  const std::uint64_t messages = gauges.messages_ready + gauges.messages_unacknowledged;
  const std::uint64_t bytes = gauges.message_bytes_ready + gauges.message_bytes_unacknowledged;
  gauges.messages_persistent = std::min(gauges.messages_persistent, messages);
  gauges.messages_ram = std::min(
      messages, messages + core.delayed_count() - std::min(paged, messages + core.delayed_count()));
  gauges.message_bytes_ram = std::min(
      bytes, bytes + core.delayed_bytes() - std::min(paged_bytes, bytes + core.delayed_bytes()));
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

void measure_quorum(MessageQueue& queue, QueueGauges& gauges) {
  QueueCore& core = queue.core();
  core.lanes().for_each([&gauges](QueueLevel level, const MessageLane& lane) {
    gauges.messages_ready_returned += lane.ready_count() - lane.fresh_count();
    if (lane.fresh_count() != 0) gauges.messages_by_priority.push_back({level, lane.fresh_count()});
  });
  gauges.messages_delayed = core.delayed_count();
  gauges.messages_persistent += gauges.messages_held();
  gauges.message_bytes_persistent += gauges.message_bytes_dlx;
}

}  // namespace

void measure_queue(MessageQueue& queue, QueueGauges& gauges) {
  QueueCore& core = queue.core();
  gauges.messages_ready = core.ready_count();
  gauges.messages_unacknowledged = core.unacked_count();
  gauges.message_bytes_ready = core.ready_bytes();
  gauges.consumers = core.consumers().count();
  gauges.serves = gauges.messages_ready == 0;
  gauges.paused = core.is_paused();
  if (const ConsumerKey* active = core.consumers().active())
    gauges.active_consumer = queue.client_of(*active);
  gauges.head_message_timestamp = queue.cache().head_timestamp();
  measure_lanes(queue, gauges);
  if (const PendingLetters* letters = queue.lanes().pending_letters()) {
    gauges.messages_dlx = letters->count();
    gauges.message_bytes_dlx = letters->bytes();
  }
  if (core.settings().type == QueueType::kQuorum) measure_quorum(queue, gauges);
}

}  // namespace coney
