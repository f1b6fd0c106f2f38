#pragma once
// Reads one batch after the other from the queues of a vhost on RabbitMQ. It is a consumer only
// while it reads, so applications and exclusive consumers can return at any time. Used on the
// bridges' thread.

#include <deque>

#include "broker/bridge/amqp10_client.h"
#include "broker/bridge/move/move_tasks.h"

namespace coney::moving {

struct Fetched {
  DeliveryTag tag = 0;
  bool redelivered = false;
  MessageRef message;
};

class BatchReader final : private SessionListener {
 public:
  using Clock = BridgeTask::Clock;
  // Further messages go back to their queue.
  static constexpr std::size_t kMostBytes = std::size_t{32} << 20;

  struct Result {
    std::vector<Fetched> messages{};
    std::string error{};
    bool lacks_views = false;  // No message was taken, because AMQP 1.0 did not show the first one.
  };

  BatchReader(const BridgeContext& context, const BridgePlan& plan);

  bool is_reading() const { return step_ != Step::kNone; }
  // REQUIRES: !is_reading()
  void begin(const std::string& queue, Way way, std::uint16_t count);
  // Returns the batch when it is whole. flush() has to follow.
  std::optional<Result> turn(Clock::time_point now);
  void flush();
  // It changes when RabbitMQ has taken all unacknowledged messages back.
  std::uint64_t epoch() const { return epoch_; }
  // REQUIRES: the tag is of this epoch.
  void acknowledge(DeliveryTag tag) { source_.session()->acknowledge(tag, false); }
  void give_back(DeliveryTag tag) { source_.channel()->requeue(tag); }
  void close();
  bool is_closed() { return !source_.session() && !viewer_.session(); }

 private:
  enum class Step : std::uint8_t {
    kNone,
    kConnecting,
    kLinking,
    kViewing,
    kUnlinking,
    kConsuming,
    kEnding
  };
  struct Views final : SessionListener {
    void on_delivery(DeliveryTag tag, bool redelivered, MessageRef message) override;
    void on_confirm(PublishSequence /*sequence*/, bool /*multiple*/, bool /*accepted*/) override {}

    std::deque<Fetched> kept;
    std::size_t count = 0, bytes = 0;
  };

  void on_delivery(DeliveryTag tag, bool redelivered, MessageRef message) override;
  void on_confirm(PublishSequence /*sequence*/, bool /*multiple*/, bool /*accepted*/) override {}
  std::unique_ptr<BridgeSession> make_viewer(const AmqpUri& uri);
  Amqp10Client* viewer() { return static_cast<Amqp10Client*>(viewer_.session()); }
  std::string address() const;
  Step next_step(Clock::time_point now);
  Step request_messages();
  bool add_view(Fetched& fetched);
  Result end(Result result);

  Views views_;
  BridgeEnd source_, viewer_;
  std::uint64_t epoch_ = 0, batches_ = 0;

  Step step_ = Step::kNone;
  BridgeRoute route_;
  Way way_{};
  std::uint16_t count_ = 0;
  std::size_t delivered_ = 0, bytes_ = 0;
  Clock::time_point step_began_;
  Result result_;
  std::vector<DeliveryTag> unwanted_;  // They go back when the consumer has ended.
};

}  // namespace coney::moving
