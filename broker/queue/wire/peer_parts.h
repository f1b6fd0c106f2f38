#pragma once
// The wire format of the queue types that nodes exchange. PeerWriter and PeerReader share one list
// of fields for each type. New fields come last.

#include <algorithm>
#include <type_traits>
#include <utility>

#include "broker/base/steady_time.h"
#include "broker/model/message/direct_reply.h"
#include "broker/model/message/message_parts.h"
#include "broker/model/stats/stats_event.h"
#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/interfaces/queue_host.h"
#include "broker/queue/wire/peer_fields.h"
#include "broker/queue/wire/stream_parts.h"
#include "broker/replication/link_parts.h"

namespace coney {

void visit_parts(auto& fields, Part<PublishId> auto& one) {
  fields(one.connection);
  fields(one.channel);
  fields(one.sequence);
}
void visit_parts(auto& fields, Part<ConsumerKey> auto& one) {
  fields(one.connection);
  fields(one.channel);
  fields(one.number);
}
void visit_parts(auto& fields, Part<ReadyMessage> auto& one) {
  fields(one.position);
  fields(one.body_bytes);
  fields(one.persistent);
}
void visit_parts(auto& fields, Part<DirectReplyAddress> auto& one) {
  fields(one.connection);
  fields(one.channel);
  fields(one.key);
}
void visit_parts(auto& fields, Part<QueueDelivery> auto& one) {
  fields(one.message);
  fields(one.position);
  fields(one.facts);
  fields(one.ready_left);
}

// ---- calls ----

void visit_parts(auto&, Part<CountCall> auto&) {}
void visit_parts(auto& fields, Part<GetCall> auto& one) {
  fields(one.no_ack);
  fields(one.even_paused);
}
// The gate is not sent: only the consumer's node knows whether the consumer has room, and the
// queue's node counts the bytes in flight.
void visit_parts(auto& fields, Part<SubscribeCall> auto& one) {
  constexpr bool kIsRead = !std::is_const_v<std::remove_reference_t<decltype(one)>>;
  // Up to 0.3.0 the flags were one boolean. Other mail may follow, so the end cannot tell.
  constexpr std::uint8_t kReads = 1, kHasLink = 2;
  fields(one.key);
  fields(one.options.no_ack);
  fields(one.options.exclusive);
  fields(one.options.priority);
  fields(one.options.prefetch);
  fields(one.client);
  auto flags = static_cast<std::uint8_t>((one.reading ? kReads : 0) |
                                         (one.options.has_link_credit ? kHasLink : 0));
  fields(flags);
  const bool has_link = (flags & kHasLink) != 0;
  if constexpr (kIsRead) one.options.has_link_credit = has_link && !one.options.no_ack;
  if (has_link) fields(one.link);
  if ((flags & kReads) == 0) return;
  StreamReading reading = one.reading ? *one.reading : StreamReading{};
  fields(reading);
  if (has_link) fields(reading.expression);
  if (has_link) fields(reading.reader);
  if constexpr (kIsRead) one.reading = std::make_unique<const StreamReading>(std::move(reading));
}
void visit_parts(auto& fields, Part<CancelCall> auto& one) {
  fields(one.key);
}
void visit_parts(auto&, Part<PurgeCall> auto&) {}
void visit_parts(auto& fields, Part<DeleteCall> auto& one) {
  fields(one.if_unused);
  fields(one.if_empty);
}
void visit_parts(auto& fields, Part<PauseCall> auto& one) {
  fields(one.paused);
}
void visit_parts(auto& fields, Part<RemoveCall> auto& one) {
  fields(one.level);
  fields(one.messages);
}
void visit_parts(auto&, Part<HoldCall> auto&) {}
void visit_parts(auto& fields, Part<LetGoCall> auto& one) {
  fields(one.hold);
}

void visit_parts(auto&, Part<StatusCall> auto&) {}
void visit_parts(auto&, Part<FlushCall> auto&) {}
void visit_parts(auto& fields, Part<TransferCall> auto& one) {
  fields(one.to);
}

void visit_parts(auto& fields, Part<ReplicaStatus> auto& one) {
  fields(one.node);
  fields(one.leads);
  fields(one.votes);
  fields(one.last);
}
void visit_parts(auto& fields, Part<GroupStatus> auto& one) {
  fields(one.term);
  fields(one.last);
  fields(one.applied);
  fields(one.replicas);
}

void visit_parts(auto& fields, Part<QueueAnswer> auto& one) {
  fields(one.status);
  fields(one.messages);
  fields(one.consumers);
  fields(one.delete_now);
  fields(one.group);
  // Up to 0.3.0 the flags were one boolean.
  constexpr std::uint8_t kWantsMore = 1, kIsOfStream = 2;
  auto flags =
      static_cast<std::uint8_t>((one.wants_more ? kWantsMore : 0) | (one.stream ? kIsOfStream : 0));
  fields(flags);
  fields(one.delivery);
  if constexpr (std::is_const_v<std::remove_reference_t<decltype(one)>>) {
    if (one.stream) fields(*one.stream);
  } else {
    one.wants_more = (flags & kWantsMore) != 0;
    if ((flags & kIsOfStream) == 0) return;
    auto stream = std::make_shared<StreamAnswer>();
    fields(*stream);
    one.stream = std::move(stream);
  }
}

// ---- browsing ----

void visit_parts(auto& fields, Part<MessagePlace> auto& one) {
  fields(one.level);
  fields(one.position);
}
void visit_parts(auto& fields, Part<BrowseCall> auto& one) {
  fields(one.backward);
  fields(one.from);
  fields(one.most);
  fields(one.ready);
  fields(one.unacked);
}
void visit_parts(auto& fields, Part<BrowsedMessage> auto& one) {
  fields(one.place);
  fields(one.message);
  fields(one.facts);
  fields(one.state);
  fields(one.on_disk);
  fields(one.consumer);
  fields(one.age.least);
  fields(one.age.most);
}
void visit_parts(auto& fields, Part<BrowseSlice> auto& one) {
  fields(one.gone);
  fields(one.messages);
  fields(one.failed);
  fields(one.in_chunk);
  fields(one.passed);
  fields(one.next);
}

// ---- additions ----
// The mail of a batch has no lengths, so a field that is added to the types above would make older
// nodes misread all that follows it. These fields follow only where the bytes end, or in a kind of
// mail that older nodes are not sent.

void visit_additions(auto& fields, Part<QueueCall> auto& call) {
  if (auto* cancel = std::get_if<CancelCall>(&call)) fields(cancel->held);
  auto* const of_stream = std::get_if<StreamCall>(&call);
  if (auto* store = of_stream ? std::get_if<StoreOffset>(&of_stream->what) : nullptr) {
    fields(store->urgency);
    fields(store->came_at);
    fields(store->known);
  }
}
void visit_additions(auto& fields, Part<BrowseSlice> auto& one) {
  fields(one.time);
  fields(one.steady_time);
  fields(one.steady_origin);
}

// ---- statistics ----

void visit_parts(auto& fields, Part<DeliveryCounters> auto& deliveries) {
  fields(deliveries.deliver);
  fields(deliveries.deliver_no_ack);
  fields(deliveries.get);
  fields(deliveries.get_no_ack);
  fields(deliveries.get_empty);
  fields(deliveries.redeliver);
  fields(deliveries.ack);
}

void visit_parts(auto& fields, Part<QueueCounters> auto& counters) {
  fields(counters.publish);
  fields(counters.deliveries);
  for (auto& letters : counters.dead_letters) fields(letters);
}

// The nodes' clocks differ, so the wire carries an age in place of a steady_time().
template <typename Time>
void visit_as_age(auto& fields, Time& time) {
  const std::uint64_t now = steady_time();
  std::uint64_t age = time == 0 ? 0 : now - std::min(now, time) + 1;
  fields(age);
  if constexpr (!std::is_const_v<Time>) {
    if (age != 0) time = now - std::min(now, age - 1);
  }
}

void visit_parts(auto& fields, Part<GroupReport> auto& one) {
  fields(one.key);
  fields(one.messages);
  fields(one.in_flight);
  visit_as_age(fields, one.blocked_at);
  fields(one.holder);
  fields(one.awaits_retry);
}

void visit_parts(auto& fields, Part<DeliveryReport> auto& one) {
  fields(one.holds_back);
  fields(one.is_full);
  fields(one.groups);
  fields(one.notable_groups);
  fields(one.measured_at);
  fields(one.next_due_at);
  fields(one.due);
}

void visit_parts(auto& fields, Part<PriorityCount> auto& one) {
  fields(one.priority);
  fields(one.messages);
}

void visit_parts(auto& fields, Part<ReplicaState> auto& one) {
  fields(one.id);
  fields(one.votes);
  fields(one.progress);
}

void visit_parts(auto& fields, Part<QueueGauges> auto& gauges) {
  fields(gauges.messages_ready);
  fields(gauges.messages_unacknowledged);
  fields(gauges.messages_persistent);
  fields(gauges.messages_ram);
  fields(gauges.message_bytes_ready);
  fields(gauges.message_bytes_unacknowledged);
  fields(gauges.message_bytes_persistent);
  fields(gauges.message_bytes_ram);
  fields(gauges.memory);
  fields(gauges.head_message_timestamp);
  fields(gauges.segments);
  fields(gauges.first_timestamp);
  fields(gauges.first_offset);
  fields(gauges.next_offset);
  fields(gauges.consumers);
  fields(gauges.serves);
  fields(gauges.restoring);
  fields(gauges.paused);
  fields(gauges.leader);
  fields(gauges.behind);
  fields(gauges.active_consumer);
  visit_as_age(fields, gauges.oldest_ready_at);
  // The gauges come last in each message that has them, and those of version 0.2.0 end here.
  if (fields.at_end()) return;
  fields(gauges.messages_dlx);
  fields(gauges.message_bytes_dlx);
  fields(gauges.messages_delayed);
  fields(gauges.messages_ready_returned);
  fields(gauges.messages_by_priority);
  if (!fields.at_end()) fields(gauges.majority_lost_at);
  if (!fields.at_end()) fields(gauges.replicas);
  if (!fields.at_end()) fields(gauges.delivery);
}

}  // namespace coney
