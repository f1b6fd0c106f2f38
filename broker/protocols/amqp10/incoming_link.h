#pragma once
// A link on which the client sends. It puts the transfers of a message together, passes the message
// on, and grants credit.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/amqp10/amqp10_error.h"
#include "broker/protocols/amqp10/attached_link.h"

namespace coney {

// Where the messages of a link go.
struct LinkTarget {
  enum class Kind : std::uint8_t {
    kExchange,
    kQueue,         // By the default exchange. The link ends with the queue.
    kKeyInSubject,  // To the exchange, with each message's subject as its routing key.
    kAnonymous,     // Each message has an address.
    kManagement,
  };
  Kind kind = Kind::kExchange;
  std::string exchange{}, key{};
};

struct IncomingDelivery {
  std::uint32_t id = 0;
  bool settled = false;
  std::string_view tag{}, payload{};
};

class IncomingLink final : public AttachedLink {
 public:
  // Sends the first credit. `serial` is different for each link of the session.
  IncomingLink(Amqp10Session& session, LinkTerms terms, LinkTarget target,
               std::uint32_t delivery_count, std::uint32_t serial);

  const LinkTarget& target() const { return target_; }
  std::uint32_t serial() const { return serial_; }
  bool is_incoming() const override { return true; }
  LinkState describe() const override;

  void take(const amqp10::Transfer& transfer, std::string_view payload);
  void take_flow(const amqp10::Flow& flow) override;
  void go_on() override;
  void abandon() override { drop_parts(); }

  // A message of this size waits for its queues, or has got their answer.
  void count_unconfirmed(std::size_t size) {
    ++unconfirmed_;
    unconfirmed_bytes_ += size;
  }
  void count_confirmed(std::size_t size);

 private:
  struct Parts {
    std::uint32_t id = 0;
    bool settled = false;
    std::string tag{}, payload{};
  };

  bool begin_delivery(const amqp10::Transfer& transfer);
  void take_part(const amqp10::Transfer& transfer, std::string_view payload);
  void drop_parts();
  bool fits(std::size_t size);
  void pass_on(const IncomingDelivery& delivery);
  bool needs_credit() const;
  void send_flow();

  const LinkTarget target_;
  const std::uint32_t serial_;
  const std::uint32_t full_credit_;
  std::optional<Parts> parts_;  // Of the message that has begun.
  std::uint64_t unconfirmed_ = 0, unconfirmed_bytes_ = 0;
};

}  // namespace coney
