#include "broker/bridge/federation_link.h"

#include "broker/model/exchange/federation_exchange.h"
#include "broker/topology/parameter_component.h"

namespace coney {

FederationLink::FederationLink(const BridgeContext& context, const BridgePlan& plan,
                               const char* type, const std::string& name)
    : Bridge(context, plan,
             {"Federation link (upstream: " + plan.name + ", policy: " + plan.policy + ")",
              uris_in(plan.definition, "", plan.vhost),
              {AmqpUri{.vhost = plan.vhost, .shown = "amqp://"}}}),
      type_(type),
      name_(name),
      upstream_name_(plan.text(type).value_or(name)) {}

amqp::Table FederationLink::fields() {
  constexpr const char* kStates[] = {"starting", "running", "error"};
  amqp::Table all = with_fields({{"id", plan_.id()},
                                 {"type", type_},
                                 {type_, name_},
                                 {"vhost", plan_.vhost},
                                 {"upstream", plan_.name},
                                 {"status", kStates[static_cast<int>(state())]},
                                 {"uri", source_.uri().shown},
                                 {"forwarded", transit_.arrived()}});
  all.set(std::string("upstream_") + type_, amqp::Value::text(upstream_name_));
  if (plan_.queue) all.set("consumer_tag", amqp::Value::text(route_.consumer_tag));
  if (state() == BridgeStatus::State::kFailed) all.set("error", amqp::Value::text(error()));
  return all;
}

MessageRef FederationLink::received(MessageDraft& draft, bool redelivered, amqp::Table more) {
  if (plan_.flag("trust-user-id") != true) draft.properties.user_id.reset();
  draft.prepend(kReceivedFrom, with_fields({{"uri", source_.uri().shown},
                                            {type_, upstream_name_},
                                            {"redelivered", redelivered}},
                                           std::move(more)));
  return draft.finish();
}

}  // namespace coney
