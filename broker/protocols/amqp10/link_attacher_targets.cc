#include "broker/access/rules/publish_rules.h"
#include "broker/protocols/amqp10/amqp10_session.h"
#include "broker/protocols/amqp10/link_attacher.h"
#include "broker/shard/server_context.h"

// Links on which the client sends.

namespace coney {

namespace condition = amqp10::condition;

void LinkAttacher::attach_target() {
  using Kind = LinkTarget::Kind;
  if (attach_.target.is_described_as(amqp10::kCoordinator))
    return refuse({condition::kNotImplemented, "Transactions not supported"});
  const auto target = amqp10::decode<amqp10::Target>(attach_.target);
  if (!target) return refuse({condition::kInvalidField, "Attach refused: it has no valid target"});
  target_ = *target;
  terms_.address = target_.address.value_or("");
  terms_.max_message_size =
      std::min(client_.config().amqp10.max_message_size, client_.config().max_message_size);
  if (target_.dynamic && std::ranges::count(target_.capabilities, "temporary-topic") != 0) {
    const auto topic = make_temporary_topic();
    if (!topic) return;
    describe_dynamic(target_);
    return attach_to_address(*topic);
  }
  if (target_.dynamic) {
    return declare_dynamic_queue([this] {
      describe_dynamic(target_);
      check_target({Kind::kQueue, "", terms_.own_queue});
    });
  }
  if (terms_.address.empty()) return add_incoming({Kind::kAnonymous});
  if (terms_.address == amqp10::kManagementAddress) {
    if (is_pair()) add_incoming({Kind::kManagement});
  } else if (const auto address =
                 permitted(amqp10::parse_target(terms_.address), target_.capabilities)) {
    attach_to_address(*address);
  }
}

void LinkAttacher::attach_to_address(const amqp10::Address& address) {
  using Kind = LinkTarget::Kind;
  const LinkTarget queue{Kind::kQueue, "", address.name};
  switch (address.kind) {
    case amqp10::Address::Kind::kExchange:
      return check_target({Kind::kExchange, address.name, address.key});
    case amqp10::Address::Kind::kKeyInSubject:
      return check_target({Kind::kKeyInSubject, address.name});
    case amqp10::Address::Kind::kQueue:
      return check_target(queue);
    case amqp10::Address::Kind::kQueueOrNew:
      if (is_direct_reply_address(address.name)) return check_target(queue);
      return declare_if_missing(address.name, [this, queue] { check_target(queue); });
  }
}

// The router checks each message again, with its routing keys.
void LinkAttacher::check_target(const LinkTarget& target) {
  client_.authorise([this, target] {
    const Exchange* exchange = client_.vhost().find_exchange(target.exchange);
    if (!client_.passes(check_publish_to(client_, client_.vhost_name(), target.exchange,
                                         exchange ? exchange->record.get() : nullptr)))
      return;
    if (target.kind != LinkTarget::Kind::kQueue || client_.vhost().find_queue(target.key))
      return add_incoming(target);
    const auto requester =
        parse_direct_reply_token(target.key, client_.shard().server().cluster.self);
    if (!requester) return client_.fail_without_queue(target.key);
    client_.requests().ask_direct_reply(*requester, [this, target](bool is_alive) {
      if (session_.closing()) return;
      is_alive ? add_incoming({.key = target.key}) : client_.fail_without_queue(target.key);
    });
  });
}

void LinkAttacher::add_incoming(const LinkTarget& target) {
  const std::string own_end = amqp10::encoded(target_);
  amqp10::Attach attach = answer();
  attach.source = attach_.source;
  attach.target = amqp10::Value::of(own_end);
  if (target.kind == LinkTarget::Kind::kManagement) attach.properties = attach_.properties;
  session_.catch_errors(nullptr);
  session_.wire().send(attach);
  session_.links().add(std::make_unique<IncomingLink>(
      session_, terms_, target, attach_.initial_delivery_count.value_or(0), ++last_serial_));
}

}  // namespace coney
