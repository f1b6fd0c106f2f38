#include "broker/protocols/amqp10/amqp10_session.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/access/rules/access_rules.h"
#include "broker/base/log/log.h"
#include "protocols/limits.h"

// The client's frames, and the end of the session.

namespace coney {

namespace condition = amqp10::condition;

Amqp10Session::Amqp10Session(ClientConnection& connection, const Start& start)
    : ClientChannel(connection, number_of(start.channel)),
      wire_(connection, start.channel, start.begin, start.frame_size),
      delivered_sections_(connection.shard().config().amqp10),
      management_(*this, start.renew_token),
      shard_pin_(start.shard_pin) {}

Amqp10Session::~Amqp10Session() {
  Amqp10Session::before_release();
}

// ---- frames ----

bool Amqp10Session::take(const amqp10::FrameBody& body) {
  if (closing()) [[unlikely]] {
    if (body.performative == amqp10::End::kDescriptor.number)
      scope().connection().channels().remove(number());
    return true;
  }
  if (catcher_) catcher_ = nullptr;
  if (body.performative == amqp10::Transfer::kDescriptor.number) [[likely]] {
    amqp10::Transfer transfer;
    if (!amqp10::decode_fields(body.fields, transfer)) return false;
    take(transfer, body.payload);
    return true;
  }
  if (body.performative == amqp10::Disposition::kDescriptor.number)
    return decode_and_take<amqp10::Disposition>(body);
  if (body.performative == amqp10::Flow::kDescriptor.number)
    return decode_and_take<amqp10::Flow>(body);
  end_batch();
  scope().begin_request();
  switch (body.performative) {
    case amqp10::Attach::kDescriptor.number:
      return attacher_.take(body.fields);
    case amqp10::Detach::kDescriptor.number:
      return decode_and_take<amqp10::Detach>(body);
    case amqp10::End::kDescriptor.number:
      return decode_and_take<amqp10::End>(body);
    default:
      return false;
  }
}

template <typename Performative>
bool Amqp10Session::decode_and_take(const amqp10::FrameBody& body) {
  Performative performative;
  if (!amqp10::decode_fields(body.fields, performative)) return false;
  take(performative);
  return true;
}

void Amqp10Session::end_batch() {
  end_publishing();
  deliveries_.tell_queues();
}

// Returns null if the broker has detached the link, or if the session has ended.
AttachedLink* Amqp10Session::find_link(std::uint32_t handle) {
  AttachedLink* link = links_.find(handle);
  if (!link && !links_.is_detached(handle))
    fail({condition::kUnattachedHandle, fmt::format("no link has the handle {}", handle)});
  return link;
}

void Amqp10Session::take(const amqp10::Transfer& transfer, std::string_view payload) {
  if (!wire_.count_transfer()) [[unlikely]]
    return fail({condition::kWindowViolation, "a transfer exceeds the incoming window"});
  flush_later();  // For the window.
  // As in RabbitMQ, a message for a deleted queue meets a detached link and gets no outcome.
  publisher_.check_targets();
  AttachedLink* link = find_link(transfer.handle);
  if (!link) return;
  if (link->is_incoming()) return static_cast<IncomingLink*>(link)->take(transfer, payload);
  fail({condition::kUnattachedHandle,
        fmt::format("the client does not send on the link with the handle {}", transfer.handle)});
}

// A sender's disposition only settles what the broker has settled already.
void Amqp10Session::take(const amqp10::Disposition& disposition) {
  if (disposition.role == amqp10::kSender) return;
  if (const auto error = deliveries_.take(disposition)) fail(*error);
}

void Amqp10Session::take(const amqp10::Flow& flow) {
  if (const auto error = wire_.take_flow(flow)) return fail(*error);
  wire_.send_rest();
  links_.window_has_opened();
  if (!flow.handle) {
    if (flow.echo == true) wire_.send_flow();
  } else if (AttachedLink* link = find_link(*flow.handle)) {
    link->take_flow(flow);
  }
}

// A client may interleave the messages of many links, also where max_message_size is small.
bool Amqp10Session::count_part(std::size_t size) {
  constexpr std::size_t kLargestMessages = 4, kLeastBytes = limit::kIncompleteMessages;
  const std::size_t limit =
      std::max(kLeastBytes, kLargestMessages * scope().config().amqp10.max_message_size);
  if (scope().connection().part_bytes() + size > limit) {
    fail(
        {condition::kResourceLimitExceeded,
         fmt::format("the incomplete messages of a connection may have {} bytes together", limit)});
    return false;
  }
  scope().connection().count_part(size);
  return true;
}

// ---- the end of the session ----

void Amqp10Session::take(const amqp10::End& /*end*/) {
  release([this] {
    if (closing()) return;
    set_closing();
    wire_.send(amqp10::End{});
    scope().connection().channels().remove(number());
  });
}

// The messages of an anonymous link are checked when they come.
void Amqp10Session::check_rights() {
  using Kind = LinkTarget::Kind;
  ClientScope& client = scope();
  const auto check = [this, &client](const Question& question) {
    if (client.rights().find(question) == false)
      fail_later(to_amqp10_error(access_refusal(client, question)));
  };
  links_.visit([&](const AttachedLink& link) {
    if (!link.terms().queue.empty())
      check(queue_question(client.vhost_name(), Access::kRead, link.terms().queue));
    if (!link.is_incoming()) return;
    const LinkTarget& target = static_cast<const IncomingLink&>(link).target();
    if (target.kind != Kind::kAnonymous && target.kind != Kind::kManagement)
      check(exchange_question(client.vhost_name(), Access::kWrite, target.exchange));
  });
}

bool Amqp10Session::answers_with(const ProtocolError& error) {
  const auto catcher = catcher_;  // The call may replace the original.
  return catcher && catcher(error);
}

void Amqp10Session::fail(const Amqp10Error& error) {
  if (closing()) return;
  log::error(log::Category::kChannel, "session {} of connection {}: {}: {}", channel_of(number()),
             scope().connection().identity().title(), error.condition, error.description);
  end_batch();
  set_closing();
  send_end(error);
}

void Amqp10Session::fail_later(Amqp10Error error) {
  is_ending_ = true;
  if (!due_failure_) due_failure_ = std::move(error);
  flush_later();
}

void Amqp10Session::send_end(const Amqp10Error& error) {
  wire_.send(amqp10::End{wire_.on_wire(error)});
}

void Amqp10Session::before_release() {
  if (std::exchange(is_released_, true)) return;
  is_ending_ = true;
  detacher_.abandon_all();
  deliveries_.tell_queues();
}

// ---- turns and ticks ----

void Amqp10Session::on_flush() {
  if (is_released_) return;
  if (due_failure_) return fail(*due_failure_);
  detacher_.detach_due();
  if (std::exchange(has_unroutable_, false)) publisher_.check_targets();
  links_.go_on();
  deliveries_.tell_queues();
  deliveries_.tell_timeouts();
  wire_.renew_window();
}

void Amqp10Session::on_tick() {
  if (!is_ending_) publisher_.check_targets();
}

void Amqp10Session::report_more(std::vector<StatsEvent>& events) {
  SessionState state;
  wire_.describe(state);
  state.outgoing_unsettled = deliveries_.size();
  links_.visit([&state](const AttachedLink& link) {
    (link.is_incoming() ? state.incoming : state.outgoing).push_back(link.describe());
  });
  if (state == reported_) return;
  reported_ = state;
  events.emplace_back(SessionUpdate{scope().id(), std::move(state)});
}

}  // namespace coney
