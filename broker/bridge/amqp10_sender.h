#pragma once
// The link on which a bridge sends messages with AMQP 1.0. It keeps to the server's credit, window
// and frame size, and turns the server's outcomes into confirms. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "broker/bridge/amqp10_link.h"
#include "broker/bridge/bridge_session.h"

namespace coney {

class Amqp10Sender final : public Amqp10Link {
 public:
  // `listener` outlives the link.
  Amqp10Sender(Amqp10Framer& framer, const amqp10::Attach& attach, SessionListener& listener);

  void on(const amqp10::Attach& attach);
  void on(const amqp10::Flow& flow);
  void on(const amqp10::Disposition& disposition);

  bool may_send() const;
  // A message above the server's limit is refused at once. REQUIRES: may_send()
  void send(PublishSequence sequence, std::string_view payload);
  // The rest of a message waits for the session's window.
  bool is_in_a_message() const { return !rest_.empty(); }
  void send_rest();
  // Answers a drain or an echo. The caller has nothing to send, or may not send.
  void end_turn();
  const std::string& refusal() const { return refusal_; }

 private:
  // Returns nullopt if the delivery has no outcome yet, and an empty string if it is accepted.
  static std::optional<std::string> refusal_in(const amqp10::Disposition& disposition);

  SessionListener& listener_;
  const bool sends_settled_;
  std::uint64_t max_message_size_ = 0;  // 0 is no limit.
  bool drains_ = false;
  std::string kept_;
  std::string_view rest_;                              // Points into kept_ between calls.
  std::map<std::int64_t, PublishSequence> unsettled_;  // By delivery id.
  std::string refusal_;
};

}  // namespace coney
