#pragma once
// A link that takes direct replies. No queue is behind it, so a reply without credit is dropped.

#include <string>

#include "broker/base/fifo.h"
#include "broker/client/consumers.h"
#include "broker/protocols/amqp10/outgoing_link.h"
#include "protocols/limits.h"

namespace coney {

class ReplyLink final : public OutgoingLink {
 public:
  ReplyLink(Amqp10Session& session, LinkTerms terms, const Consumer& consumer)
      : OutgoingLink(session, std::move(terms)), tag_(consumer.tag), queue_(consumer.queue_name) {}

  LinkState describe() const override;
  void go_on() override;
  void close(const std::function<void()>& then) override;

  void deliver(const MessageRef& reply);

 private:
  // A reply is dropped too if the client has left this much unread.
  static constexpr std::size_t kMostBytes = limit::kWaitingReplies;

  const std::string tag_, queue_;
  Fifo<MessageRef> waiting_;  // They have credit, and wait for the session's window.
  std::size_t waiting_bytes_ = 0;
};

}  // namespace coney
