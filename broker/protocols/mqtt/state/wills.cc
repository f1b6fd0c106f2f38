#include "broker/protocols/mqtt/state/wills.h"

#include <algorithm>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/client/submit.h"
#include "broker/model/message/expiration.h"
#include "broker/model/message/message_draft.h"
#include "broker/model/message/mqtt_trailer.h"
#include "broker/model/message/stored_message.h"
#include "broker/model/trace/message_tap.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

// The expiry of a will begins when it is published.
MessageRef message_of_will(const SessionRecord& record, std::uint64_t now) {
  const MessageRef stored = StoredMessage::decode(record.will, true);
  if (!stored) return {};
  MqttTrailer trailer = MqttTrailer::of(*stored);
  if (const auto expiration = property_list_of(*stored).expiration) {
    if (const auto time = parse_expiration(*expiration))
      trailer.expires_at = now + static_cast<std::uint64_t>(time->count());
  }
  return with_trailer(*stored, trailer);
}

// The connection's records and those of its ending differ only in the nonce's last bit.
std::string key_of_will(KeyVersion version) {
  return '\0' + std::to_string(version.nonce | 1);
}

}  // namespace

struct Wills::Sending {
  std::string key;
  MessageRef message;
  std::uint64_t since = 0;       // An uptime, like next_try.
  std::function<void()> then{};  // Is null once the session's record may drop the will.
  // The queues that lack the will, each with whether its answer is awaited.
  std::map<std::string, bool> queues{};
  std::uint64_t next_try = 0;
  bool is_routed = false;
  bool is_owed = false;  // The log has an entry that this has to remove.
};

bool Wills::has_to_wait(const SessionRecord& record) const {
  const MessageRef message = retained_.is_full() ? message_of_will(record, 0) : MessageRef();
  return message && MqttTrailer::of(*message).retain;
}

void Wills::publish(const SessionRecord& record, KeyVersion version, Cause cause,
                    std::function<void()> then, KeyedLog::Arrival decided_at) {
  const MessageRef message = message_of_will(record, shard_.wall_time());
  if (!message) return then();
  const auto sending = std::make_shared<Sending>(
      Sending{key_of_will(version), message, shard_.uptime(), std::move(then)});
  if (!MqttTrailer::of(*message).retain) return route(sending);
  if (cause == Cause::kTakeover) owe_soon(sending);
  retained_.put_will(
      record.will_topic, message,
      [then = table_.if_alive([this, sending] { route(sending); })](bool /*has_won*/) { then(); },
      decided_at);
}

void Wills::show_delayed(const std::string& client_id, const SessionRecord& record) {
  if (!record.will_queue) return;
  const auto fill = [&shard = shard_, vhost = table_.vhost, name = will_queue_name(client_id),
                     message = message_of_will(record, 0)](const TopologyAnswer& answer) {
    const CatalogQueue* declared = find_queue_in(shard, vhost, name);
    if (declared && !answer.error && !answer.existed && message)
      shard.publish_to(declared->id, {message}, [](const PublishAnswer& /*answer*/) {});
  };
  submit(shard_, record.will_queue->declaration, shard_.back_here<TopologyAnswer>(fill),
         record.will_queue->client);
}

// ---- sending ----

void Wills::route(const SendingPtr& sending) {
  sending->is_routed = true;
  std::vector<QueueId> targets;
  for (const CatalogQueue* queue : queues_of_message(shard_, table_.vhost, *sending->message)) {
    sending->queues.emplace(queue->record->name, false);
    targets.push_back(queue->id);
  }
  if (MessageTap* tap = shard_.tap()) {
    tap->see({.kind = MessageStep::Kind::kPublished,
              .vhost = table_.vhost,
              .reason = "will",
              .targets = targets},
             {&sending->message, 1});
  }
  send(sending);
  if (sending->then) owe_soon(sending);
}

void Wills::send(const SendingPtr& sending) {
  std::erase_if(sending->queues, [this](const auto& each) {
    return !find_queue_in(shard_, table_.vhost, each.first);
  });
  for (auto& [name, is_awaited] : sending->queues) {
    const QueueId queue = find_queue_in(shard_, table_.vhost, name)->id;
    if (!queue.valid() || std::exchange(is_awaited, true)) continue;
    const auto answered = [this, alive = std::weak_ptr(table_.log), sending,
                           target = name](const PublishAnswer& answer) {
      if (!alive.expired()) take_answer(sending, target, answer.taken != 0);
    };
    shard_.publish_to(queue, {sending->message}, answered);
  }
  conclude(sending);
}

// A queue that stays full is asked more and more rarely.
void Wills::take_answer(const SendingPtr& sending, const std::string& name, bool is_taken) {
  constexpr std::uint64_t kLongestPause = 30'000;  // Milliseconds.
  const CatalogQueue* queue = find_queue_in(shard_, table_.vhost, name);
  if (is_taken || !queue || !queue->record->durable || queue->record->exclusive) {
    sending->queues.erase(name);
  } else if (const auto lacking = sending->queues.find(name); lacking != sending->queues.end()) {
    lacking->second = false;
    const std::uint64_t now = shard_.uptime();
    sending->next_try = now + std::min((now - sending->since) / 16, kLongestPause);
  }
  conclude(sending);
}

void Wills::conclude(const SendingPtr& sending) {
  if (std::ranges::any_of(sending->queues, [](const auto& each) { return each.second; })) return;
  if (!sending->queues.empty()) return owe(sending);
  if (sending->then) return std::exchange(sending->then, nullptr)();
  if (std::exchange(sending->is_owed, false)) table_.log->write({sending->key}, [] {});
}

// ---- owed wills ----

void Wills::owe_soon(const SendingPtr& sending) {
  constexpr std::uint64_t kForQueues = 2000;  // Milliseconds.
  table_.after(kForQueues, [this, sending] { owe(sending); });
}

void Wills::owe(const SendingPtr& sending) {
  constexpr std::uint64_t kMostOwedBytes = std::uint64_t{64} << 20;
  if (!sending->then) return;
  std::function<void()> then = std::exchange(sending->then, nullptr);
  if (owed_bytes_ >= kMostOwedBytes) {
    log::warning(log::Category::kQueue,
                 "an MQTT will in vhost '{}' may miss a queue that is down or full, because {} "
                 "other wills are waiting for such queues",
                 table_.vhost, owed_.size());
    return then();
  }
  const StoredMessage stored(*sending->message);
  OwedWill will{shard_.server().cluster.self, std::string(stored.prefix()).append(stored.data())};
  for (const auto& [name, is_awaited] : sending->queues) will.queues.push_back(name);
  if (!sending->is_routed) {
    for (const CatalogQueue* queue : queues_of_message(shard_, table_.vhost, *sending->message))
      will.queues.push_back(queue->record->name);
  }
  sending->is_owed = true;
  sendings_[sending->key] = sending;
  table_.log->write({sending->key, {}, will.encode()}, std::move(then));
}

void Wills::on_change(std::string_view key, const KeyedIndex::Entry* before,
                      const KeyedIndex::Entry* now) {
  const std::string owned(key);
  owed_bytes_ = owed_bytes_ + (now ? now->size : 0) - (before ? before->size : 0);
  if (now) {
    owed_[owned] = OwedWill::decode(now->value()).value_or(OwedWill{}).node;
  } else {
    owed_.erase(owned);
    sendings_.erase(owned);
  }
}

void Wills::adopt(const std::string& key) {
  const OwedWill will = OwedWill::decode(table_.entry_of(key)->value()).value_or(OwedWill{});
  Sending sending{.key = key,
                  .message = StoredMessage::decode(will.message, true),
                  .since = shard_.uptime(),
                  .is_routed = true,
                  .is_owed = true};
  for (const std::string& name : will.queues) {
    if (sending.message) sending.queues.emplace(name, false);
  }
  sendings_[key] = std::make_shared<Sending>(std::move(sending));
}

void Wills::tick() {
  constexpr std::uint64_t kGiveUpAfter = 86'400'000;  // Milliseconds.
  const NodeWatch& nodes = table_.nodes;
  for (const auto& [key, node] : owed_) {
    const bool is_ours = nodes.is_own(node) || (nodes.is_gone(node) && nodes.is_first());
    if (is_ours && !sendings_.contains(key)) adopt(key);
  }
  std::vector<SendingPtr> due;
  for (const auto& [key, sending] : sendings_) {
    if (sending->is_routed && shard_.uptime() >= sending->next_try) due.push_back(sending);
  }
  for (const SendingPtr& sending : due) {
    if (shard_.uptime() > sending->since + kGiveUpAfter) sending->queues.clear();
    send(sending);
  }
}

}  // namespace coney
