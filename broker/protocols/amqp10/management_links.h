#pragma once
// Passes the requests of a session's link pairs to the management node, and each answer to the
// other half of the pair. Lives in its session, and is used only on the connection's shard.

#include <string>
#include <string_view>

#include "broker/protocols/amqp10/incoming_link.h"
#include "broker/protocols/amqp10/management_node.h"

namespace coney {

class AnswerLink;

class ManagementLinks {
 public:
  // `session` outlives this object.
  ManagementLinks(Amqp10Session& session, ManagementNode::RenewToken renew_token);

  // The session ends if the link has no other half, or if too many answers wait there.
  void take(IncomingLink& link, const IncomingDelivery& request);

 private:
  void send_answer(std::string answer);
  AnswerLink* find_answer_link(std::string_view name);

  Amqp10Session& session_;
  ManagementNode node_;
  std::string asking_pair_;  // The name of the links whose request the node has.
};

}  // namespace coney
