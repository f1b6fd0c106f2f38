#pragma once
// What a bridge asks of a server of AMQP 1.0: the link to its address, and a queue that is missing
// there. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "amqp/table.h"
#include "protocols/amqp10/performatives.h"

namespace coney {

// The link of one end of a shovel.
struct Amqp10Terminus {
  bool role = amqp10::kSender;
  std::string address;
  // Both stay the same for each connection, so a durable subscription is found again.
  std::string container_id, link_name;
  bool is_settled = false;  // The sender settles each message as it sends it.
  bool may_declare = false;
  amqp::Table consumer_arguments{};  // x-priority and x-stream-offset have a meaning.
};

// An attach, and the bytes that it points into.
class Amqp10Attach {
 public:
  // `terminus` outlives this object.
  explicit Amqp10Attach(const Amqp10Terminus& terminus);
  // One link of the pair to RabbitMQ's management address.
  explicit Amqp10Attach(bool role);
  Amqp10Attach(const Amqp10Attach&) = delete;
  Amqp10Attach& operator=(const Amqp10Attach&) = delete;

  const amqp10::Attach& get() const { return attach_; }

 private:
  void complete();

  amqp10::Attach attach_;
  std::string source_, target_, properties_;
};

// Whether the terminus is a queue of RabbitMQ that the bridge may declare.
bool is_declarable(const Amqp10Terminus& terminus);
// The message that asks the management address for a durable queue at this address.
std::string queue_declaration(std::string_view address);
// Returns nullopt if the answer says that the queue exists now, or else what it says.
std::optional<std::string> declaration_fault(std::string_view answer);

}  // namespace coney
