#include "tests/sim/cluster/protocols/mqtt_session.h"

#include <algorithm>

namespace coney::sim::cluster {

MqttClient& MqttSession::client() {
  if (client_) return *client_;
  MqttClient& made = client_.emplace(node_, options_.connect);
  made.acks_by_itself = false;
  made.on_answer = std::bind_front(&MqttSession::take_answer, this);
  return made;
}

bool MqttSession::serve(Time deadline, const std::function<bool()>& is_done) {
  if (client().serve(deadline, is_done)) return true;
  if (options_.connect.version == mqtt::Version::k311) give_up_on_silence();
  return false;
}

// Version 3.1.1 can refuse a message only by silence. The ledger judges such a refusal like a nack.
void MqttSession::give_up_on_silence() {
  constexpr int kPreconditionFailed = 406;
  if (unanswered_.empty()) return;
  const Unanswered oldest = unanswered_.at(client().state().unanswered.front().id);
  if (now() < std::min(std::max(oldest.sent_at, answered_at_) + 7s, oldest.sent_at + 20s)) return;
  confirmed_(oldest.number, false, false);
  throw Closed{kPreconditionFailed, "a message gets no acknowledgement"};
}

std::uint64_t MqttSession::publish(const Outgoing& message) {
  assert(message.exchange == "amq.topic" && message.is_persistent && message.priority == 0);
  mqtt::Publish packet{std::string(message.key), std::string(message.body), options_.qos};
  std::ranges::replace(packet.topic, '.', '/');
  if (message.time_to_live_ms) packet.expiry_seconds = *message.time_to_live_ms / 1000 + 1;
  for (const auto& [name, text] : message.labels) packet.user_properties.emplace_back(name, text);
  if (message.deduplication_key) {
    packet.user_properties.emplace_back("x-deduplication-header", *message.deduplication_key);
  }
  unanswered_[client().publish(std::move(packet))] = {++published_, now()};
  return published_;
}

void MqttSession::take_answer(const mqtt::Publish& message, bool is_accepted) {
  answered_at_ = now();
  confirmed_(unanswered_.extract(message.id).mapped().number, false, is_accepted);
}

void MqttSession::subscribe(const Subscription& /*subscription*/, MessageHandler delivered) {
  client().on_message = [this, take = std::move(delivered)](const mqtt::Publish& message) {
    if (message.qos != 1) violate(11, "a persistent message comes with QoS {}", message.qos);
    unsettled_[++last_tag_] = message.id;
    take({last_tag_, message.dup, message.payload});
  };
  if (!options_.relies_on_session || !is_session_present()) client().subscribe(options_.filter, 1);
}

void MqttSession::settle(std::uint64_t tag, [[maybe_unused]] Verdict verdict) {
  assert(verdict == Verdict::kAck);
  client().acknowledge(unsettled_.extract(tag).mapped());
}

void MqttSession::ack_up_to(std::uint64_t tag) {
  while (!unsettled_.empty() && unsettled_.begin()->first <= tag) {
    settle(unsettled_.begin()->first, Verdict::kAck);
  }
}

}  // namespace coney::sim::cluster
