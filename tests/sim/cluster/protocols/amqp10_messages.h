#pragma once
// The messages of AMQP 1.0 publishers, and the checks of what AMQP 1.0 consumers get of them.

#include "tests/sim/cluster/protocols/amqp10_client.h"

namespace coney::sim::cluster {

// A message has this subject, and the application properties "number" (its id) and "colour".
inline std::string subject_of(MessageId id) {
  return id % 4 == 0 ? "invoice.new" : "order.new";
}
inline std::string colour_of(MessageId id) {
  return id % 3 == 0 ? "red" : "blue";
}

// Also notes the bare message for check_bare_message().
std::string encode_message(World& world, const Outgoing& message, MessageId id,
                           std::optional<std::string_view> to);
// Joins the data sections.
std::string joined_body(const v10::Delivery& delivery);
void check_bare_message(const World& world, const Queue& queue, MessageId id,
                        const v10::Delivery& delivery);

// The annotations that one subscription adds with the outcome `modified`, and those that it sees.
// Each has a key of its own, so the order in which a queue applies them does not matter.
class Notes {
 public:
  // REQUIRES: the subscription has not been requested yet.
  Notes(const World& world, Queue& queue) : world_(world), queue_(queue) {}

  // Returns no entry if the message has enough notes.
  v10::Entries add(MessageId id);
  void check(MessageId id, const v10::Delivery& delivery);

 private:
  const World& world_;
  Queue& queue_;
  const Time began_ = now();
  std::set<std::pair<MessageId, std::size_t>> added_, seen_;
};

}  // namespace coney::sim::cluster
