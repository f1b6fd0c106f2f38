#pragma once
// A link that is a consumer of a queue or a stream. It passes the client's credit on to the queue.
// Deliveries may still arrive without credit or window, because the client can lower both. The link
// holds those, and allows the queue nothing meanwhile, so it holds at most what was on its way.

#include <cstdint>
#include <optional>
#include <string>

#include "broker/base/fifo.h"
#include "broker/client/consumers.h"
#include "broker/protocols/amqp10/outgoing_link.h"

namespace coney {

class ConsumerLink final : public OutgoingLink {
 public:
  // `filters` is the encoded map of those in force.
  ConsumerLink(Amqp10Session& session, LinkTerms terms, const Consumer& consumer,
               const QueueSettings& settings, std::string filters);

  LinkState describe() const override;
  void go_on() override;
  void close(const std::function<void()>& then) override;
  void abandon() override;

  // ---- see ChannelOutput ----
  void deliver(DeliveryTag first, DeliverMail& mail);
  void take_available(std::uint64_t messages);
  void take_activity(bool is_active);
  // Returns true if the client has not seen the delivery, and never will.
  bool take_timeout(DeliveryTag tag);
  // The queue has cancelled the consumer.
  void give_up(const Amqp10Error& error);

 private:
  // The queue is allowed at most so many messages ahead, so that one consumer with much credit
  // does not take a whole backlog before the client can lower it.
  static constexpr std::uint32_t kMostAhead = 1024;

  struct Held {
    MessageRef message;
    DeliveryTag tag = 0;
    DeliveryFacts facts;
  };
  // What the queue was asked for a drain or an echo.
  struct Question {
    std::uint64_t number = 0;  // See questions().
    bool drains = false;
    std::uint64_t limit = 0;  // What the queue was allowed. It is 0 if that has been lowered since.
    std::optional<std::uint64_t> available{};  // The queue's answer.
    bool is_exhausted = false;                 // The queue had fewer messages than the limit.
  };

  void on_credit() override;
  bool send_one(const MessageRef& message, DeliveryTag tag, const DeliveryFacts& facts);
  void acknowledge_finished();
  void send_held();
  void update_limit();
  void allow(std::uint64_t limit);
  void use_answer();
  void ask_queue();
  void announce_activity();
  void give_back();
  void return_unseen();
  Consumers& consumers();

  const ConsumerNumber consumer_;
  const std::string tag_, filters_;
  const QueueType type_;
  std::uint64_t received_ = 0, allowed_ = 0;  // See Consumers::allow().
  Fifo<Held> held_;
  // A delivery that is sent settled is acknowledged only when its last transfer is written.
  std::optional<DeliveryTag> unfinished_;
  std::optional<Question> question_;
  std::uint64_t asked_without_window_ = 0;  // The number of a question.
  std::optional<bool> untold_activity_;
  bool may_announce_ = false;
  bool has_timed_out_ = false;
  bool is_closing_ = false;
};

}  // namespace coney
