#pragma once
// The one channel of an MQTT connection. It begins and ends the client's session, and passes each
// packet to the part whose job it is. Used only on the connection's shard.

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/client/client_channel.h"
#include "broker/protocols/mqtt/mqtt_connection.h"
#include "broker/protocols/mqtt/mqtt_deliveries.h"
#include "broker/protocols/mqtt/mqtt_filters.h"
#include "broker/protocols/mqtt/mqtt_publisher.h"
#include "broker/protocols/mqtt/retained_feed.h"
#include "broker/protocols/mqtt/session_hold.h"
#include "broker/protocols/mqtt/system_topics.h"
#include "protocols/mqtt/mending.h"

namespace coney {

class MqttService;

class MqttSession final : public ClientChannel {
 public:
  static constexpr ChannelNumber kChannel = 1;

  MqttSession(MqttConnection& connection, const mqtt::Connect& connect);
  ~MqttSession() override;

  // Claims the client id, and answers CONNECT.
  void begin(std::shared_ptr<const mqtt::Connect> connect);
  // `bytes` begin with the packet, or are empty. Returns false if the packet has to be offered
  // again when parsing goes on. A packet that leaves questions for a login backend has had no
  // effect.
  bool take(const mqtt::Packet& packet, std::string_view bytes);
  // Takes several SUBSCRIBE packets at the beginning of `bytes`, and returns their size, or 0.
  std::size_t take_subscriptions(std::string_view bytes);
  // Gives up the client id. REQUIRES: the channel has been released.
  void end(bool is_taken_over = false);

  // ---- for its parts ----
  MqttConnection& connection() { return connection_; }
  mqtt::Version version() const { return connection_.version(); }
  const std::string& client_id() const { return *connection_.identity().client_id; }
  const MqttConfig& config() const { return connection_.shard().config().mqtt; }
  MqttService& service() { return service_; }
  SessionHold& hold() { return hold_; }
  MqttPublisher& publisher() { return publisher_; }
  MqttFilters& filters() { return filters_; }
  MqttDeliveries& deliveries() { return deliveries_; }
  SystemTopics& system_topics() { return system_topics_; }
  RetainedFeed& retained() { return retained_; }
  // Whether the client may resume, or end, a session that has this queue.
  MaybeError check_takeover(const std::string& queue, bool clean_start);
  // Logs that a request was refused although the connection stays open.
  void record_refusal(const ProtocolError& error);
  // For callers that have a queue or the consumers on their stack. `text` is a literal.
  void disconnect_later(mqtt::Reason reason, std::string_view text);

  // Both return a function for any thread, to be called once. It has `then` run on this shard,
  // unless the connection is closing by then. With await(), no packet is handled meanwhile.
  template <typename... Answer, typename Then>
  std::function<void(Answer...)> later(Then then) {
    return [&shard = connection_.shard(), alive = watch(),
            then = std::move(then)](const Answer&... answer) {
      shard.deliver_task([alive, then, answer...] {
        const auto session = alive.lock();
        if (session && (*session)->connection_.is_running()) then(answer...);
      });
    };
  }
  template <typename... Answer, typename Then>
  std::function<void(Answer...)> await(Then then) {
    const auto slot = std::make_shared<std::tuple<Answer...>>();
    awaits_since_ = scope().shard().uptime();
    const Wake wake = scope().requests().suspension()([this, slot, then = std::move(then)] {
      awaits_since_.reset();
      std::apply(then, std::move(*slot));
    });
    return [slot, wake](Answer... answer) {
      *slot = {std::move(answer)...};
      wake();
    };
  }

  // ---- ClientChannel ----
  bool receives_content() const override { return false; }

 private:
  std::string delivery_prefix(std::string_view /*consumer_tag*/) const override { return {}; }
  void send_deliveries(const Consumer& consumer, DeliveryTag first, bool redelivered,
                       std::span<const MessageRef> messages) override;
  void send_stream_message(const Consumer& consumer, DeliveryTag tag, const MessageRef& message,
                           QueuePosition offset) override;
  void send_cancel(const Consumer& consumer) override;
  void send_confirm(PublishSequence sequence, bool multiple, bool accepted) override;
  void send_return(const MessageRef& message) override;
  void forget_content() override {}
  void on_flush() override;
  void on_tick() override;

  std::weak_ptr<MqttSession*> watch();
  void claim(const mqtt::Connect& connect);
  bool has_lasting_queues();
  bool is_useless();
  MaybeError check_queues(bool clean_start);
  void add_will(const mqtt::Publish& will, SessionRecord& record);
  void add_will_queue(SessionRecord& record);
  std::uint32_t allowed_expiry(std::uint32_t wanted) const;
  std::string connack_properties(const mqtt::Connect& connect, std::uint32_t expiry) const;
  template <typename Decoded, typename Handle>
  void decode(const mqtt::Packet& packet, Handle handle);
  mqtt::Mended mend(const mqtt::Packet& packet);
  void take_disconnect(const mqtt::Disconnect& disconnect);

  MqttConnection& connection_;
  MqttService& service_;
  std::shared_ptr<MqttSession*> self_;  // Null until somebody watches it.
  mqtt::MaybeFault due_disconnect_;
  std::optional<std::uint64_t>
      awaits_since_;  // The uptime at which await() has stopped the parsing.
  SessionHold hold_{*this};
  MqttPublisher publisher_{*this};
  MqttFilters filters_;
  MqttDeliveries deliveries_;
  RetainedFeed retained_{*this};
  SystemTopics system_topics_{*this};
  bool joins_subscriptions_ = true;  // Until one is refused.
};

}  // namespace coney
