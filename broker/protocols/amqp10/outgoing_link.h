#pragma once
// A link on which the broker sends. It keeps the credit that the client grants (section 2.6.7), and
// answers drain and echo. The classes that derive from it have the messages.

#include <cstdint>

#include "broker/model/amqp10_message/delivered_sections.h"
#include "broker/protocols/amqp10/attached_link.h"
#include "broker/protocols/amqp10/session_wire.h"

namespace coney {

class OutgoingLink : public AttachedLink {
 public:
  bool is_incoming() const final { return false; }
  void take_flow(const amqp10::Flow& flow) final;

 protected:
  using AttachedLink::AttachedLink;

  bool sends_settled() const { return terms_.send_mode == amqp10::kSendsSettled; }
  // If only the session's window is in the way, go_on() is called when it opens.
  bool may_send();
  // Both use one credit. They return false if the message is larger than the client takes; the
  // session ends then. REQUIRES: may_send().
  bool send(const MessageRef& message, const DeliveryFacts& facts);
  bool send(const TransferPayload& payload);

  // ---- drain and echo ----
  bool owes_answer() const { return owes_answer_; }
  bool drains() const { return owes_answer_ && drains_; }
  // Grows with each flow frame that wants an answer.
  std::uint64_t questions() const { return questions_; }
  // Returns false while the link's last delivery is not written whole; go_on() is called then.
  bool may_answer();
  // A drain gives up the rest of the credit. REQUIRES: may_answer().
  void answer(std::uint64_t available);
  // Tells the link's state with these properties, which are an encoded map.
  void announce(std::string_view properties);

  // The client has sent a flow frame.
  virtual void on_credit() {}

 private:
  bool owes_answer_ = false;
  bool drains_ = false;
  std::uint64_t questions_ = 0;
};

}  // namespace coney
