#pragma once
// A link from an upstream to an exchange or a queue of this broker. It does to the upstream what a
// RabbitMQ does, so that either may be at either end.

#include "broker/bridge/bridge.h"
#include "broker/model/message/message_draft.h"

namespace coney {

class FederationLink : public Bridge {
 public:
  amqp::Table fields() override;

 protected:
  // `type`: "exchange" or "queue"; `name`: of the one here.
  FederationLink(const BridgeContext& context, const BridgePlan& plan, const char* type,
                 const std::string& name);

  // With an entry in x-received-from that has `more`, too.
  MessageRef received(MessageDraft& draft, bool redelivered, amqp::Table more);

  const char* const type_;
  const std::string name_, upstream_name_;
};

std::unique_ptr<Bridge> make_exchange_link(const BridgeContext& context, const BridgePlan& plan);
std::unique_ptr<Bridge> make_queue_link(const BridgeContext& context, const BridgePlan& plan);

}  // namespace coney
