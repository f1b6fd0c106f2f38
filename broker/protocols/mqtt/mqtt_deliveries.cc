#include "broker/protocols/mqtt/mqtt_deliveries.h"

#include <algorithm>

#include "broker/protocols/mqtt/mqtt_session.h"
#include "broker/protocols/mqtt/state/mqtt_service.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/protocols/mqtt/state/session_store.h"
#include "protocols/limits.h"

namespace coney {
namespace {

// If ids derive from positions, the higher ones are left for shared subscriptions.
constexpr std::uint32_t kDerivedIds = 49'152;
constexpr std::string_view kWrongAnswer = "an acknowledgement does not fit its message's QoS";

}  // namespace

MqttDeliveries::MqttDeliveries(MqttSession& session, const mqtt::Properties& client)
    : session_(session),
      largest_packet_(client.maximum_packet_size.value_or(UINT32_MAX)),
      window_(std::min<std::uint16_t>(
          client.receive_maximum.value_or(UINT16_MAX),
          session.config().prefetch == 0 ? UINT16_MAX : session.config().prefetch)),
      most_aliases_(
          std::min(client.topic_alias_maximum.value_or(0), session.config().topic_alias_maximum)) {}

void MqttDeliveries::begin(bool is_present) {
  derives_ids_ = is_present || session_.hold().lasts();
  session_.subscriptions().consumers().set_prefetch(window_);
  const SessionRecord& record = session_.hold().record();
  if (record.lost_ids.may_exist && !record.released.empty()) await_completions();
  for (const mqtt::PacketId id : record.released) send_release(id);
}

// ---- sending ----

void MqttDeliveries::deliver(const Consumer& consumer, DeliveryTag first, bool redelivered,
                             std::span<const MessageRef> messages) {
  const auto [filters, source] = session_.filters().of_consumer(consumer);
  const bool by_key =
      session_.config().matches_routing_keys ||
      (source != FilterSet::Source::kShared && session_.hold().record().is_imported);
  const bool splits =
      session_.hold().record().follows_mosquitto && session_.version() == mqtt::Version::k5;
  if (!consumer.no_ack) last_tag_ = first + messages.size() - 1;
  std::vector<mqtt::SubscriptionOptions> overlapping;
  for (const MessageRef& message : messages) {
    overlapping.clear();
    const DeliveryTag tag = consumer.no_ack ? 0 : first++;
    const MqttView view(*message);
    const MqttTrailer& trailer = view.trailer();
    FilterSet::Match match =
        filters.match(view, source, session_.client_id(), by_key,
                      splits && !trailer.is_retained_copy ? &overlapping : nullptr);
    if (const auto id = RetainedFeed::subscription_of(trailer))
      match.ids.assign(*id == 0 ? 0 : 1, *id);
    if ((trailer.retain && !session_.retained().admits(view)) || !match.is_wanted) {
      settle_later(tag, Settlement::kAcknowledge);
      continue;
    }
    const std::uint8_t qos = match.qos == 0 ? 0 : std::min(match.qos, view.qos());
    Outgoing outgoing{tag,
                      qos,
                      trailer.is_retained_copy || (trailer.retain && match.retain_as_published),
                      redelivered && qos != 0,
                      source == FilterSet::Source::kShared,
                      std::move(match.ids)};
    if (overlapping.size() > 1 && overlapping.size() <= limit::kPacketsOfMessage) {
      send_for_each(view, message, outgoing, overlapping);
    } else if ((tag != 0 && !waiting_.empty()) || !try_to_send(view, message, outgoing)) {
      waiting_.emplace_back(message, std::move(outgoing));
    }
  }
}

// The packet with the highest QoS comes last, and its acknowledgement settles the message.
void MqttDeliveries::send_for_each(const MqttView& view, const MessageRef& message,
                                   const Outgoing& whole,
                                   std::vector<mqtt::SubscriptionOptions>& subscriptions) {
  std::ranges::sort(subscriptions, {},
                    [](const auto& each) { return std::pair(each.qos, each.id); });
  auto left = static_cast<std::uint8_t>(subscriptions.size());
  for (const mqtt::SubscriptionOptions& options : subscriptions) {
    Outgoing one = whole;
    one.copy = --left;
    if (one.copy != 0) one.tag = 0;
    // Only one packet id can derive from the message's position, and QoS 2 needs that.
    const std::uint8_t highest = one.copy != 0 && derives_ids_ ? 1 : 2;
    one.qos = std::min({whole.qos, options.qos, highest});
    one.retain = whole.retain && options.retain_as_published;
    one.subscription_ids.assign(options.id == 0 ? 0 : 1, options.id);
    if ((whole.tag != 0 && !waiting_.empty()) || !try_to_send(view, message, one))
      waiting_.emplace_back(message, std::move(one));
  }
}

void MqttDeliveries::send_unqueued(const MessageRef& message,
                                   const mqtt::SubscriptionOptions& options, bool retain) {
  Outgoing outgoing{.retain = retain || options.retain_as_published};
  if (options.id != 0) outgoing.subscription_ids.push_back(options.id);
  write(MqttView(*message), message, outgoing, 0);
}

bool MqttDeliveries::try_to_send(const MqttView& view, const MessageRef& message,
                                 const Outgoing& outgoing) {
  const std::uint64_t token =
      outgoing.qos == 2 ? view.trailer().token ^ std::uint64_t{outgoing.copy} << 1 : 0;
  if (token != 0 && has_token(token)) {
    settle_later(outgoing.tag, Settlement::kAcknowledge);
    return true;
  }
  if (token != 0 && session_.publisher().answers_next(token)) return false;
  if (outgoing.qos == 2 && derives_ids_ && !outgoing.is_shared && !is_stored(outgoing.tag))
    return false;
  const mqtt::PacketId id = outgoing.qos == 0 ? 0 : choose_id(outgoing);
  if (outgoing.qos != 0 && id == 0) return false;
  if (outgoing.qos == 2 && session_.hold().record().lost_ids.may_include(id) &&
      presumed_block_ != id / LostIds::kBlock) {
    release_lost_ids(id);
    return false;
  }
  if (!write(view, message, outgoing, id)) {
    settle_later(outgoing.tag, Settlement::kReject);
  } else if (outgoing.qos == 0) {
    settle_later(outgoing.tag, Settlement::kAcknowledge);
  } else {
    in_flight_.push_back({id, outgoing.tag, token});
  }
  return true;
}

const CatalogQueue* MqttDeliveries::find_own_queue() {
  const CatalogQueue* queue = find_queue_in(session_.scope().shard(), session_.scope().vhost_name(),
                                            subscription_queue_name(session_.client_id(), 1));
  return queue && queue->id.valid() ? queue : nullptr;
}

// A queue without replicas delivers a message before its sync. If it then lost the message, the
// client would get the repetition with another id, and never be told to release the first id.
bool MqttDeliveries::is_stored(DeliveryTag tag) {
  if (tag <= stored_tag_) return true;
  if (const CatalogQueue* queue = find_own_queue(); queue && !queue->members.empty()) {
    stored_tag_ = last_tag_;
    return true;
  }
  // The queue may be on the stack, and logs the message only afterwards.
  if (!std::exchange(awaits_storage_, true)) session_.later<>([this] { await_storage(); })();
  return false;
}

void MqttDeliveries::take_stored(DeliveryTag last, const QueueAnswer& answer) {
  constexpr std::chrono::seconds kAskAgain{1};
  if (answer.status == QueueStatus::kNotStored)
    return session_.scope().shard().run_after(kAskAgain,
                                              session_.later<>([this] { await_storage(); }));
  if (answer.status != QueueStatus::kOk) {
    return session_.connection().disconnect(mqtt::Reason::kImplementationSpecificError,
                                            "the session's queue was deleted or is unreachable");
  }
  awaits_storage_ = false;
  stored_tag_ = std::max(stored_tag_, last);
  send_waiting();
}

void MqttDeliveries::await_storage() {
  const auto stored =
      session_.later<QueueAnswer>(std::bind_front(&MqttDeliveries::take_stored, this, last_tag_));
  const CatalogQueue* queue = find_own_queue();
  if (!queue) return stored({.status = QueueStatus::kGone});
  session_.scope().shard().routes().tell(queue->id, RemoveCall{}, {.then = stored});
}

bool MqttDeliveries::has_token(std::uint64_t token) {
  return std::ranges::count(session_.hold().record().received, token) != 0 ||
         std::ranges::count(in_flight_, token, &InFlight::token) != 0;
}

bool MqttDeliveries::is_in_use(mqtt::PacketId id) {
  return std::ranges::count(in_flight_, id, &InFlight::id) != 0 ||
         std::ranges::count(session_.hold().record().released, id) != 0;
}

mqtt::PacketId MqttDeliveries::choose_id(const Outgoing& outgoing) {
  if (releases_lost_ids_) return 0;
  if (in_flight_.size() + session_.hold().record().released.size() >= window_) return 0;
  mqtt::PacketId id = 0;
  if (derives_ids_ && !outgoing.is_shared && outgoing.copy == 0) {
    constexpr std::uint64_t kBetweenLevels = 7919;
    const Unacked* delivery = session_.subscriptions().unacked().find(outgoing.tag);
    const QueuePosition position = delivery ? delivery->position : 0;
    const std::uint64_t number = place_of(position) + level_of(position) * kBetweenLevels;
    id = static_cast<mqtt::PacketId>(number % kDerivedIds + 1);
    return is_in_use(id) ? 0 : id;
  }
  const mqtt::PacketId lowest = derives_ids_ ? kDerivedIds + 1 : 1;
  for (std::size_t tries = std::min<std::size_t>(window_, UINT16_MAX - lowest + 1); tries != 0;
       --tries) {
    last_id_ = std::max(lowest, static_cast<mqtt::PacketId>(last_id_ + 1));
    if (!is_in_use(last_id_)) return last_id_;
  }
  return 0;
}

bool MqttDeliveries::write(const MqttView& view, const MessageRef& message,
                           const Outgoing& outgoing, mqtt::PacketId id) {
  const MqttConfig& config = session_.config();
  const std::string shown = config.sparkplug ? shown_topic(config, view.routed_topic()) : "";
  const std::string_view topic = config.sparkplug ? shown : view.routed_topic();
  mqtt::PublishHead head{session_.version(),    topic, outgoing.qos, outgoing.retain,
                         outgoing.is_duplicate, id,    {},           message->body().size()};
  std::string properties;
  bool has_new_alias = false;
  if (head.version == mqtt::Version::k5) {
    mqtt::PropertyWriter to(properties);
    view.append_properties(properties, config);
    if (const auto left = view.expiry(session_.scope().shard()))
      to.u32(mqtt::Property::kMessageExpiry, *left);
    for (const std::uint32_t each : outgoing.subscription_ids)
      to.varint(mqtt::Property::kSubscriptionId, each);
    head.properties = properties;
    has_new_alias = most_aliases_ != 0 && add_alias(head, properties);
  }
  if (head.remaining_length() > mqtt::kLargestVarint || head.packet_size() > largest_packet_)
    return false;
  if (has_new_alias) aliases_.emplace(topic, aliases_.size() + 1);
  write_packet(head, message);
  return true;
}

// The first topics get the aliases, and keep them. An alias never makes a packet too large.
bool MqttDeliveries::add_alias(mqtt::PublishHead& head, std::string& properties) {
  constexpr std::size_t kMostGrowth = 5;
  const auto known = aliases_.find(head.topic);
  const bool is_new = known == aliases_.end();
  if (is_new && (aliases_.size() == most_aliases_ || head.topic.size() < 2 ||
                 head.packet_size() + kMostGrowth > largest_packet_))
    return false;
  mqtt::PropertyWriter(properties)
      .u16(mqtt::Property::kTopicAlias,
           is_new ? static_cast<std::uint16_t>(aliases_.size() + 1) : known->second);
  head.properties = properties;
  if (!is_new) head.topic = {};
  return is_new;
}

void MqttDeliveries::write_packet(const mqtt::PublishHead& head, const MessageRef& message) {
  OutputBuffer& output = session_.connection().output();
  const std::string_view body = message->body();
  const std::size_t size = head.packet_size(), of_head = size - body.size();
  session_.connection().traffic().count_packet(MqttTraffic::kSent, size);
  session_.connection().traffic().count_message(MqttTraffic::kSent, body.size());
  if (size < OutputBuffer::kReferenceFrom) {
    char* const to = output.reserve(size);
    head.store(to);
    amqp::wire::store_bytes(to + of_head, body);
    output.commit(size);
  } else {
    std::string bytes(of_head, '\0');
    head.store(bytes.data());
    output.append(bytes);
    if (!body.empty()) output.append_reference(message, body);
  }
  session_.connection().output_changed();
}

// The queue may be on the stack, and would deliver again from within this call.
void MqttDeliveries::settle_later(DeliveryTag tag, Settlement how) {
  if (tag == 0) return;
  unsettled_.emplace_back(tag, how);
  session_.flush_later();
}

void MqttDeliveries::flush() {
  Settlements& settlements = session_.subscriptions().settlements();
  for (const auto& [tag, how] : std::exchange(unsettled_, {})) {
    if (how == Settlement::kAcknowledge) {
      settlements.acknowledge_later(tag);
    } else if (session_.subscriptions().unacked().find(tag)) {
      settlements.settle(tag, false, how);
    }
  }
  settlements.end_batch();
}

void MqttDeliveries::send_waiting() {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const auto& [message, outgoing] = waiting_.front();
    if (!try_to_send(MqttView(*message), message, outgoing)) return;
  }
}

// ---- the client's answers ----

void MqttDeliveries::take(mqtt::Kind kind, const mqtt::Acknowledgement& answer) {
  std::vector<mqtt::PacketId>& released = session_.hold().record().released;
  if (presumed_block_ == answer.id / LostIds::kBlock)
    session_.hold().record().lost_ids.release_block_of(answer.id);
  const auto found = std::ranges::find(in_flight_, answer.id, &InFlight::id);
  if (found == in_flight_.end()) {
    const auto known = std::ranges::find(released, answer.id);
    if (kind == mqtt::Kind::kPubcomp && known != released.end()) {
      released.erase(known);
      take_completed();
    } else if (kind == mqtt::Kind::kPubrec && known != released.end()) {
      session_.hold().save_if_lasting([this, id = answer.id] { send_release(id); });
    } else if (known != released.end()) {
      session_.connection().drop(kWrongAnswer);
    } else if (kind == mqtt::Kind::kPubrec && !derives_ids_) {
      send_release(answer.id, mqtt::Reason::kPacketIdNotFound);
    }
    return;
  }
  if (kind == mqtt::Kind::kPubcomp && awaited_blocks_ != 0) return;  // It answers a lost id late.
  const InFlight message = *found;
  if (kind != (message.token == 0 ? mqtt::Kind::kPuback : mqtt::Kind::kPubrec))
    return session_.connection().drop(kWrongAnswer);
  in_flight_.erase(found);
  if (message.token != 0 && !mqtt::is_failure(answer.reason)) return take_received(message);
  send_waiting();
  if (message.tag == 0) return;
  session_.subscriptions().settlements().settle(
      message.tag, false,
      mqtt::is_failure(answer.reason) ? Settlement::kReject : Settlement::kAcknowledge);
}

void MqttDeliveries::release_lost_ids(mqtt::PacketId around) {
  SessionRecord& record = session_.hold().record();
  if (!in_flight_.empty() || !record.released.empty()) return;
  await_completions();
  record.lost_ids.release_block_of(around);
  const unsigned first = around - around % LostIds::kBlock;
  for (unsigned id = std::max(first, 1U); id != first + LostIds::kBlock; ++id)
    send_release(record.released.emplace_back(static_cast<mqtt::PacketId>(id)));
}

// Some clients answer no PUBREL for an id that they do not hold.
void MqttDeliveries::await_completions() {
  constexpr std::chrono::seconds kPatience{2};
  releases_lost_ids_ = true;
  const auto go_on = [this, block = ++awaited_blocks_] {
    SessionRecord& record = session_.hold().record();
    if (!releases_lost_ids_ || block != awaited_blocks_ || record.released.empty()) return;
    for (const mqtt::PacketId id : std::exchange(record.released, {})) {
      record.lost_ids.doubt_block_of(id);
      presumed_block_ = id / LostIds::kBlock;
    }
    ignores_releases_ = true;
    take_completed();
  };
  session_.scope().shard().run_after(ignores_releases_ ? std::chrono::seconds{} : kPatience,
                                     session_.later<>(go_on));
}

void MqttDeliveries::take_completed() {
  if (!releases_lost_ids_) return send_waiting();
  if (!session_.hold().record().released.empty()) return;
  session_.hold().save_if_lasting([this] {
    releases_lost_ids_ = false;
    send_waiting();
  });
}

void MqttDeliveries::take_received(const InFlight& message) {
  constexpr std::size_t kMostTokens = 4096, kTokensOfLook = 32;
  SessionRecord& record = session_.hold().record();
  record.released.push_back(message.id);
  record.received.push_back(message.token);
  if (record.received.size() > std::max(kMostTokens, 2 * record.released.size()))
    record.received.erase(record.received.begin());
  if (tokens_since_look_++ % kTokensOfLook == 0) forget_spare_tokens();
  session_.hold().save_if_lasting([this, message] {
    send_release(message.id);
    settle_later(message.tag, Settlement::kAcknowledge);
  });
}

// The last tokens stay, because the queue may deliver their messages again after a crash.
void MqttDeliveries::forget_spare_tokens() {
  constexpr std::ptrdiff_t kLeastTokens = 128;
  const SessionRecord& record = session_.hold().record();
  const std::ptrdiff_t kept = std::max(kLeastTokens, 2 * std::ssize(record.released));
  if (waiting_.empty()) forget(std::exchange(drained_, {}));
  if (std::ssize(record.received) <= kept) return;
  const auto found = session_.later<SpareTokens>([this](const SpareTokens& spare) {
    forget(spare.now);
    if (!spare.behind_backlog.empty()) forget_behind_backlog(spare.behind_backlog);
  });
  session_.service().with_sessions(
      session_.scope().vhost_name(),
      [older = std::vector(record.received.begin(), record.received.end() - kept),
       found](SessionStore& store) { store.find_spare(older, found); });
}

void MqttDeliveries::forget_behind_backlog(const std::set<std::uint64_t>& tokens) {
  const CatalogQueue* queue = find_own_queue();
  if (!queue) return;
  const auto counted = session_.later<QueueAnswer>([this, tokens](const QueueAnswer& answer) {
    if (answer.status == QueueStatus::kOk && answer.messages == 0) drained_ = tokens;
  });
  session_.scope().shard().routes().tell(queue->id, CountCall{}, {.then = counted});
}

void MqttDeliveries::forget(const std::set<std::uint64_t>& tokens) {
  std::erase_if(session_.hold().record().received,
                [&tokens](std::uint64_t token) { return tokens.contains(token); });
}

void MqttDeliveries::send_release(mqtt::PacketId id, mqtt::Reason reason) {
  session_.connection().send(
      mqtt::acknowledgement(mqtt::Kind::kPubrel, session_.version(), id, reason));
}

}  // namespace coney
