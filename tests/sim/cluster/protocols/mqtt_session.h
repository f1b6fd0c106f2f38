#pragma once
// An MQTT connection as a Session. A PUBACK or PUBREC is a confirm, and DUP is `redelivered`.
//
// It publishes only to amq.topic, with the routing key as the topic. Its subscription is its own
// filter, so Subscription::queue has to name the queue that the broker makes for that filter. It
// connects when it is first used, because a persistent session gets messages without asking.

#include <map>

#include "tests/sim/cluster/protocols/mqtt_client.h"

namespace coney::sim::cluster {

class MqttSession final : public Session {
 public:
  struct Options {
    mqtt::Connect connect;
    int qos = 1;  // Of its publishes. It subscribes with QoS 1.
    std::string filter{};
    bool relies_on_session = false;  // It does not subscribe again if its session is present.
  };

  MqttSession(Node& node, Options options) : node_(node), options_(std::move(options)) {}

  bool is_session_present() { return client().is_session_present(); }

  Node& node() const override { return node_; }
  bool serve(Time deadline, const std::function<bool()>& is_done = {}) override;
  void close() override { client().close(); }
  // MQTT has no transactions.
  void begin_transactions() override { std::abort(); }
  void commit() override { std::abort(); }
  void roll_back() override { std::abort(); }
  void begin_confirms() override { client(); }
  void listen_to_publishes(ConfirmHandler confirmed, MessageHandler /*returned*/) override {
    confirmed_ = std::move(confirmed);
  }
  // REQUIRES: the message is persistent, and has neither a priority nor a delay.
  bool sends_headers() const override { return options_.connect.version != mqtt::Version::k311; }
  std::uint64_t publish(const Outgoing& message) override;
  // Version 3.1.1 has the broker's limit, which is 10.
  void limit_unsettled(std::uint16_t most, bool /*is_shared*/) override {
    options_.connect.receive_maximum = most;
  }
  void subscribe(const Subscription& subscription, MessageHandler delivered) override;
  void unsubscribe() override { client().unsubscribe(options_.filter); }
  // The broker closes the connection instead.
  bool has_lost_subscription() const override { return false; }
  void ignore_deliveries() override { client().on_message = {}; }
  // REQUIRES: the verdict is kAck.
  void settle(std::uint64_t tag, Verdict verdict) override;
  void ack_up_to(std::uint64_t tag) override;

 private:
  struct Unanswered {
    std::uint64_t number = 0;
    Time sent_at{};
  };

  MqttClient& client();
  void take_answer(const mqtt::Publish& message, bool is_accepted);
  void give_up_on_silence();

  Node& node_;
  Options options_;
  std::optional<MqttClient> client_;
  ConfirmHandler confirmed_;
  std::map<std::uint16_t, Unanswered> unanswered_;    // By packet id.
  std::map<std::uint64_t, std::uint16_t> unsettled_;  // The packet id of each delivery.
  std::uint64_t published_ = 0, last_tag_ = 0;
  Time answered_at_{};
};

}  // namespace coney::sim::cluster
