#include "broker/amqp10/amqp10_session.h"

#include <fmt/format.h>

#include "broker/amqp10/answer_link.h"
#include "broker/deletion_reasons.h"
#include "broker/log/log.h"
#include "broker/rules/access_rules.h"

// The client's frames, and the end of links and of the session.

namespace coney {

namespace condition = amqp10::condition;

Amqp10Session::Amqp10Session(ClientConnection& connection, const Start& start)
    : ClientChannel(connection, number_of(start.channel)),
      wire_(connection, start.channel, start.begin, start.frame_size),
      delivered_sections_(connection.shard().config().amqp10),
      management_(scope(), start.renew_token,
                  [this](std::string answer) {
                    AnswerLink* link = closing() ? nullptr : find_answer_link(asking_pair_);
                    if (link) link->add(std::move(answer));
                  }),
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
  publisher_.end_batch();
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

bool Amqp10Session::count_part(std::size_t size) {
  constexpr std::size_t kLargestMessages = 4;
  const std::size_t limit = kLargestMessages * scope().config().amqp10.max_message_size;
  if (part_bytes_ + size > limit) {
    fail({condition::kResourceLimitExceeded,
          fmt::format("the incomplete messages of a session may have {} bytes together", limit)});
    return false;
  }
  part_bytes_ += size;
  return true;
}

// ---- the management node ----

void Amqp10Session::manage(IncomingLink& link, const IncomingDelivery& request) {
  const AnswerLink* answers = find_answer_link(link.terms().name);
  if (!answers) {
    return fail({condition::kPreconditionFailed,
                 "the management link pair has no link for answers with the same name"});
  }
  if (answers->is_full()) {
    return fail({condition::kResourceLimitExceeded,
                 "too many answers of the management node wait for credit"});
  }
  end_batch();
  scope().begin_request();
  publisher_.accept(link, request);
  asking_pair_ = link.terms().name;
  catch_errors([this](const ProtocolError& error) { return management_.answer_with(error); });
  if (auto fault = management_.handle(std::string(request.payload)))
    detach(link, {condition::kDecodeError, std::move(*fault)});
}

AnswerLink* Amqp10Session::find_answer_link(std::string_view name) {
  AnswerLink* found = nullptr;
  links_.visit([&found, name](AttachedLink& link) {
    if (!found && link.terms().name == name) found = dynamic_cast<AnswerLink*>(&link);
  });
  return found;
}

// ---- the end of a link ----

// Links cannot be resumed, so one that is only detached ends too.
void Amqp10Session::take(const amqp10::Detach& detach) {
  AttachedLink* link = links_.find(detach.handle);
  if (!link) return links_.forget_detached(detach.handle);
  std::erase_if(due_detaches_, [&detach](const auto& due) { return due.first == detach.handle; });
  link->close([this, link, answer = amqp10::Detach{detach.handle, detach.closed}] {
    if (closing()) return;
    router().send_confirms();
    remove(*link);
    wire_.send(answer);
  });
}

void Amqp10Session::detach(AttachedLink& link, const Amqp10Error& error) {
  end_batch();
  router().send_confirms();
  remove(link);
  send_detach(link.terms(), error);
}

void Amqp10Session::detach_later(const AttachedLink& link, Amqp10Error error) {
  due_detaches_.emplace_back(link.handle(), std::move(error));
  flush_later();
}

void Amqp10Session::send_detach(const LinkTerms& link, const Amqp10Error& error) {
  log::warning(log::Category::kChannel, "link {} of connection {}: {}: {}",
               quoted_in_error(link.name), scope().connection().identity().title(), error.condition,
               error.description);
  links_.mark_detached(link.handle);
  wire_.send(amqp10::Detach{link.handle, true, wire_.on_wire(error)});
}

void Amqp10Session::remove(AttachedLink& link) {
  link.abandon();
  std::erase_if(consumers_, [&link](const auto& entry) { return entry.second == &link; });
  wire_.drop_rest_of(link.handle());
  links_.remove(link);
  links_.window_has_opened();  // The rest of its delivery may have been in the way.
  delete_own_queue(link.terms().own_queue);
}

// If this fails, the queue goes with the connection, because it is exclusive.
void Amqp10Session::delete_own_queue(const std::string& name) {
  const Vhost* vhost = name.empty() ? nullptr : scope().catalog().find_vhost(scope().vhost_name());
  const CatalogQueue* queue = vhost ? vhost->find_queue(name) : nullptr;
  if (!queue) return;
  scope().shard().topology().submit(
      {}, DeleteQueue{scope().vhost_name(), name, queue->stored_id, deletion_reason::kLinkEnded});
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
  log::error(log::Category::kChannel, "session {} of connection {}: {}: {}", number() - 1,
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
  links_.visit([this](AttachedLink& link) {
    link.abandon();
    delete_own_queue(link.terms().own_queue);
  });
  deliveries_.tell_queues();
}

// ---- turns and ticks ----

void Amqp10Session::on_flush() {
  if (is_released_) return;
  if (due_failure_) return fail(*due_failure_);
  for (const auto& [handle, error] : std::exchange(due_detaches_, {})) {
    if (AttachedLink* link = links_.find(handle)) detach(*link, error);
  }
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
