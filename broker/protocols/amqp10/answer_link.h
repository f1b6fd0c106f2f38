#pragma once
// The half of a link pair on which the management node answers. An answer waits for credit, because
// some clients send a request before they have granted any.

#include <string>

#include "broker/base/fifo.h"
#include "broker/protocols/amqp10/outgoing_link.h"

namespace coney {

class AnswerLink final : public OutgoingLink {
 public:
  AnswerLink(Amqp10Session& session, LinkTerms terms) : OutgoingLink(session, std::move(terms)) {}

  void go_on() override;

  // So many answers wait that no further request may be handled.
  bool is_full() const { return waiting_bytes_ >= kMostBytes; }
  void add(std::string message);

 private:
  static constexpr std::size_t kMostBytes = std::size_t{1} << 20;

  Fifo<std::string> waiting_;
  std::size_t waiting_bytes_ = 0;
};

}  // namespace coney
