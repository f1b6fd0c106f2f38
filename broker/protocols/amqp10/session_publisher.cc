#include "broker/protocols/amqp10/session_publisher.h"

#include <fmt/format.h>

#include "broker/access/login/claimed_user.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/protocols/amqp10/amqp10_session.h"
#include "protocols/amqp10/address.h"
#include "protocols/amqp10/outcome.h"

namespace coney {

namespace condition = amqp10::condition;

SessionPublisher::SessionPublisher(Amqp10Session& session)
    : session_(session), router_(session.router()), sections_(session.scope().config().amqp10) {
  router_.select_confirms();
}

// ---- routing ----

void SessionPublisher::publish(IncomingLink& link, const IncomingDelivery& delivery) {
  if (auto fault = sections_.take(delivery.payload)) [[unlikely]] {
    if (!delivery.settled && sections_.condition() != condition::kDecodeError)
      send_outcome(delivery.id, 1, false, amqp10::Released{});
    return session_.detacher().detach(link, {sections_.condition(), std::move(*fault)});
  }
  const LinkTarget* target = find_target(link, delivery);
  if (!target) return;
  router_.skip_confirms(delivery.settled);
  // The link has limited the size, and max_message_size is no lower.
  const Envelope envelope{.exchange = target->exchange,
                          .routing_key = target->key,
                          .properties = &sections_.properties(),
                          .mandatory = !delivery.settled,
                          .is_plain = sections_.is_plain()};
  if (router_.finds_known_route(envelope)) [[likely]]
    return router_.add(take_message(link, delivery, envelope), envelope.mandatory);
  check_and_publish(link, delivery, envelope);
}

// Returns null if the client has been told that the message names no target.
const LinkTarget* SessionPublisher::find_target(IncomingLink& link,
                                                const IncomingDelivery& delivery) {
  using Kind = LinkTarget::Kind;
  const LinkTarget& target = link.target();
  if (std::exchange(routed_link_, link.serial()) != link.serial()) {
    router_.destination_changes();
    addressed_.reset();
  }
  if (target.kind == Kind::kExchange || target.kind == Kind::kQueue) return &target;
  const bool is_anonymous = target.kind == Kind::kAnonymous;
  const auto address = is_anonymous ? sections_.to() : sections_.subject().value_or("");
  if (addressed_ && address == address_) return &*addressed_;
  router_.destination_changes();
  addressed_.reset();
  std::string fault;
  if (!address) {
    fault = "anonymous terminus requires 'to' address to be set";
  } else if (is_anonymous) {
    if (!read_address(*address)) fault = "bad 'to' address string: " + quoted_in_error(*address);
  } else if (address->size() > UINT8_MAX || !amqp::is_utf8(*address)) {
    fault = "the subject is the routing key, and has to be UTF-8 of at most 255 bytes";
  } else {
    addressed_ = LinkTarget{Kind::kExchange, target.exchange, std::string(*address)};
  }
  if (!addressed_) {
    reject(link, delivery, {condition::kPreconditionFailed, std::move(fault)});
    return nullptr;
  }
  address_ = address.value_or("");
  return &*addressed_;
}

// An address of RabbitMQ 3 declares no queue here.
bool SessionPublisher::read_address(std::string_view to) {
  using Kind = amqp10::Address::Kind;
  std::optional<amqp10::Address> address = amqp10::parse_target(to);
  if (!address || address->kind == Kind::kKeyInSubject ||
      (address->is_version_1 && !session_.scope().config().amqp10.permits_old_addresses))
    return false;
  addressed_ = address->kind == Kind::kExchange ? LinkTarget{.exchange = std::move(address->name),
                                                             .key = std::move(address->key)}
                                                : LinkTarget{.key = std::move(address->name)};
  return true;
}

// The router gives the message its sequence next.
MessageRef SessionPublisher::take_message(IncomingLink& link, const IncomingDelivery& delivery,
                                          const Envelope& envelope) {
  if (!delivery.settled) {
    link.count_unconfirmed(delivery.payload.size());
    pending_.emplace_back(static_cast<std::uint32_t>(delivery.payload.size()), delivery.id,
                          link.handle(), link.serial(),
                          link.terms().receive_mode == amqp10::kSettlesSecond);
  }
  return sections_.make(envelope.exchange, envelope.routing_key);
}

void SessionPublisher::check_and_publish(IncomingLink& link, const IncomingDelivery& delivery,
                                         const Envelope& envelope) {
  std::optional<ProtocolError> refusal;
  session_.catch_errors([&refusal](const ProtocolError& error) {
    if (!is_missing_permission(error)) refusal = error;
    return refusal.has_value();
  });
  router_.publish(envelope, [&] { return take_message(link, delivery, envelope); });
  session_.catch_errors(nullptr);
  if (refusal) return refuse(link, delivery, *refusal);
  if (session_.scope().rights().has_questions()) publish_when_answered(link, delivery);
}

// A login backend has to be asked. No frame is read meanwhile.
void SessionPublisher::publish_when_answered(const IncomingLink& link,
                                             const IncomingDelivery& delivery) {
  session_.scope().rights().ask([this, handle = link.handle(), id = delivery.id,
                                 settled = delivery.settled, tag = std::string(delivery.tag),
                                 payload = std::string(delivery.payload)] {
    AttachedLink* same = session_.closing() ? nullptr : session_.links().find(handle);
    if (!same) return;
    publish(static_cast<IncomingLink&>(*same), {id, settled, tag, payload});
    session_.end_publishing();
  });
}

// ---- messages that do not reach the router ----

void SessionPublisher::refuse(IncomingLink& link, const IncomingDelivery& delivery,
                              const ProtocolError& error) {
  ClientScope& client = session_.scope();
  Amqp10Error refusal = to_amqp10_error(error);
  if (error.code == ReplyCode::kNotFound) {
    if (link.target().kind == LinkTarget::Kind::kAnonymous)
      return reject(link, delivery, std::move(refusal));
    if (!delivery.settled) send_outcome(delivery.id, 1, false, amqp10::Released{});
  } else if (check_claimed_user(client.catalog(), client.principal(), sections_.properties())) {
    refusal.condition = condition::kUnauthorizedAccess;
    // The text quotes the user id, which is binary.
    if (!amqp::is_utf8(refusal.description)) refusal.description = "user_id property is not UTF-8";
  }
  session_.detacher().detach(link, refusal);
}

// A message that was sent settled can have no outcome, so its link ends.
void SessionPublisher::reject(IncomingLink& link, const IncomingDelivery& delivery,
                              Amqp10Error error) {
  constexpr std::size_t kLongestTag = 32;
  if (!delivery.settled) {
    return send_outcome(delivery.id, 1, link.terms().receive_mode == amqp10::kSettlesSecond,
                        amqp10::Rejected{session_.wire().on_wire(error)});
  }
  amqp10::Writer to(error.info);
  const amqp10::Writer::Mark map = to.begin();
  to.symbol("delivery-tag");
  to.binary(delivery.tag.substr(0, kLongestTag));
  to.end_map(map);
  session_.detacher().detach(link, error);
}

void SessionPublisher::accept(const IncomingLink& link, const IncomingDelivery& delivery) {
  if (delivery.settled) return;
  send_outcome(delivery.id, 1, link.terms().receive_mode == amqp10::kSettlesSecond,
               amqp10::Accepted{});
}

void SessionPublisher::check_targets() {
  ClientScope& client = session_.scope();
  const std::uint64_t version = client.catalog().version();
  if (std::exchange(checked_version_, version) == version) return;
  refusing_queues_.clear();
  const Vhost* vhost = client.catalog().find_vhost(client.vhost_name());
  std::vector<IncomingLink*> ended;
  session_.links().visit([&](AttachedLink& each) {
    auto* link = each.is_incoming() ? static_cast<IncomingLink*>(&each) : nullptr;
    if (link && link->target().kind == LinkTarget::Kind::kQueue && vhost &&
        !vhost->find_queue(link->target().key))
      ended.push_back(link);
  });
  for (IncomingLink* link : ended) {
    session_.detacher().detach(
        *link, {condition::kResourceDeleted,
                queue_text(link->target().key, client.vhost_name()) + " was deleted"});
  }
}

// ---- outcomes ----

void SessionPublisher::note_unroutable() {
  if (Pending* newest = pending_.find(pending_.end() - 1)) newest->is_unroutable = true;
}

void SessionPublisher::note_refusal(PublishSequence first, std::uint32_t count, QueueId queue,
                                    QueueRefusal reason) {
  for (std::uint64_t position = first - 1; position != first - 1 + count; ++position) {
    Pending* pending = pending_.find(position);
    if (!pending) continue;
    pending->refusal = reason;
    pending->refused_by = queue;
  }
}

void SessionPublisher::confirm(PublishSequence last, bool multiple, bool accepted) {
  Run run;
  for (std::uint64_t at = pending_.next(multiple ? 0 : last - 1);
       at < std::min(last, pending_.end()); at = pending_.next(at + 1)) {
    const Pending pending = take_pending(at);
    if (!accepted && pending.refusal == QueueRefusal::kDeleted) {
      send_outcome(pending.id, 1, pending.settles_second, amqp10::Released{});
    } else if (!accepted) {
      const Amqp10Error error = refusal_of(pending);
      send_outcome(pending.id, 1, pending.settles_second,
                   amqp10::Rejected{session_.wire().on_wire(error)});
    } else if (run.count != 0 && pending.id == run.first.id + run.count &&
               pending.is_unroutable == run.first.is_unroutable &&
               pending.settles_second == run.first.settles_second) {
      ++run.count;
    } else {
      tell(std::exchange(run, {pending, 1}));
    }
  }
  tell(run);
}

SessionPublisher::Pending SessionPublisher::take_pending(std::uint64_t position) {
  const Pending pending = *pending_.find(position);
  pending_.erase(position);
  AttachedLink* link = session_.links().find(pending.handle);
  if (link && link->is_incoming() && static_cast<IncomingLink*>(link)->serial() == pending.serial)
    static_cast<IncomingLink*>(link)->count_confirmed(pending.size);
  return pending;
}

void SessionPublisher::tell(const Run& run) {
  if (run.count == 0) return;
  const Pending& first = run.first;
  first.is_unroutable ? send_outcome(first.id, run.count, first.settles_second, amqp10::Released{})
                      : send_outcome(first.id, run.count, first.settles_second, amqp10::Accepted{});
}

Amqp10Error SessionPublisher::refusal_of(const Pending& pending) {
  ClientScope& client = session_.scope();
  const auto [entry, is_new] = refusing_queues_.try_emplace(pending.refused_by);
  const Vhost* vhost = client.catalog().find_vhost(client.vhost_name());
  if (is_new && vhost && pending.refused_by.valid()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (queue->id == pending.refused_by) entry->second = queue->record->name;
    }
  }
  const std::string& name = entry->second;
  const std::string queue = name.empty() ? "a queue" : "queue '" + name + "'";
  Amqp10Error error{condition::kPreconditionFailed, queue + " is unavailable"};
  std::string_view reason = "unavailable";
  if (pending.refusal == QueueRefusal::kFull) {
    error = {condition::kResourceLimitExceeded, queue + " exceeded maximum length"};
    reason = "maxlen";
  }
  amqp10::Writer to(error.info);
  const amqp10::Writer::Mark map = to.begin();
  if (!name.empty()) {
    to.symbol("queue");
    to.string(name);
  }
  to.symbol("reason");
  to.symbol(reason);
  to.end_map(map);
  return error;
}

template <typename Outcome>
void SessionPublisher::send_outcome(std::uint32_t first, std::uint32_t count, bool settles_second,
                                    const Outcome& outcome) {
  state_.clear();
  amqp10::Writer to(state_);
  amqp10::encode(to, outcome);
  session_.wire().send(
      amqp10::Disposition{.role = amqp10::kReceiver,
                          .first = first,
                          .last = count == 1 ? std::nullopt : std::optional(first + count - 1),
                          .settled = !settles_second,
                          .state = amqp10::Value::of(state_)});
}

}  // namespace coney
