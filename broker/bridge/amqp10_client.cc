#include "broker/bridge/amqp10_client.h"

#include <algorithm>
#include <cassert>
#include <type_traits>

#include "protocols/amqp10/terminus.h"

namespace coney {
namespace {

constexpr std::string_view kNotAmqp10 = "the server does not speak AMQP 1.0";

std::string connection_properties(std::string_view name) {
  std::string map;
  amqp10::Writer to(map);
  const amqp10::Writer::Mark mark = to.begin();
  using Entry = std::pair<std::string_view, std::string_view>;
  for (const auto& [key, value] : {Entry{"product", "Coney"}, Entry{"version", CONEY_VERSION},
                                   Entry{"connection_name", name}}) {
    to.symbol(key);
    to.string(value);
  }
  to.end_map(mark);
  return map;
}

bool has_symbol(const amqp10::Symbols& symbols, std::string_view wanted) {
  return std::ranges::find(symbols, wanted) != symbols.end();
}

}  // namespace

Amqp10Client::Amqp10Client(AmqpUri uri, std::string name, Amqp10Terminus terminus,
                           SessionListener& listener)
    : BridgeSession(std::move(uri), listener),
      name_(std::move(name)),
      terminus_(std::move(terminus)),
      options_(Amqp10Options::of(uri_)) {
  if (!options_.fault.empty()) {
    fail(options_.fault);
  } else if (options_.mechanism.empty()) {
    send_open();
  } else {
    output_ += amqp10::kSaslHeader;
  }
}

// RabbitMQ refuses an open without a word.
void Amqp10Client::lose(const std::string& reason) {
  if (step_ != Step::kOpen) return fail(reason);
  fail(reason + " (open got no answer: check the vhost or hostname, and the user's permissions)");
}

bool Amqp10Client::is_idle() const {
  return step_ == Step::kLinked && error_.empty() && !(sender_ && sender_->is_in_a_message()) &&
         !(receiver_ && receiver_->state() == Amqp10Link::State::kDetaching);
}

// Each side announces half of the silence that it tolerates (section 2.4.5), but some servers
// announce all of it.
BridgeSession::Heartbeats Amqp10Client::heartbeats() const {
  if (step_ == Step::kClose) return {};
  return {std::chrono::milliseconds((std::int64_t{servers_idle_time_out_} + 1) / 2),
          std::chrono::milliseconds(std::int64_t{2} * options_.idle_time_out)};
}

// ---- frames ----

std::size_t Amqp10Client::receive(std::string_view bytes) {
  std::size_t taken = 0;
  while (error_.empty()) {
    const bool awaits_header = step_ == Step::kSaslHeader || step_ == Step::kHeader;
    const std::string_view rest = bytes.substr(taken);
    const std::size_t size = awaits_header ? take_header(rest) : take_frame(rest);
    if (size == 0) break;
    taken += size;
    if (framer_.has_overflowed()) give_up("the address does not fit in the server's frame size");
  }
  return taken;
}

std::size_t Amqp10Client::take_header(std::string_view bytes) {
  const std::string_view header = bytes.substr(0, amqp10::kProtocolHeader.size());
  if (header.size() < amqp10::kProtocolHeader.size()) return 0;
  const bool wants_sasl = step_ == Step::kSaslHeader;
  if (header == (wants_sasl ? amqp10::kSaslHeader : amqp10::kProtocolHeader)) {
    step_ = wants_sasl ? Step::kMechanisms : Step::kOpen;
  } else if (header == amqp10::kSaslHeader) {
    fail("the server requires SASL, and the URI has sasl=none");
  } else if (header == amqp10::kProtocolHeader) {
    fail("the server has no SASL, so the URI needs sasl=none");
  } else {
    fail(std::string(kNotAmqp10));
  }
  return header.size();
}

// Some servers overlook a small limit, and a frame of the usual size does no harm.
std::size_t Amqp10Client::take_frame(std::string_view bytes) {
  using namespace amqp10;
  const FrameRead read =
      read_frame(bytes, std::max(options_.max_frame_size, Amqp10Options::kUsualFrameSize));
  if (read.status == FrameStatus::kNeedMore) return 0;
  if (read.status != FrameStatus::kFrame) {
    complain({condition::kFramingError, "a frame is malformed or too large"});
  } else if (const std::optional<FrameBody> body = split_body(read.frame.body)) {
    take_body(*body);
  } else if (!read.frame.body.empty()) {
    complain({condition::kDecodeError, "a frame has no performative"});
  }
  return read.status == FrameStatus::kFrame ? read.size : 0;
}

template <typename... Performatives>
bool Amqp10Client::dispatch(const amqp10::FrameBody& body) {
  const auto take = [this, &body]<typename Performative>(Performative performative) {
    if (!amqp10::decode_fields(body.fields, performative)) {
      complain({amqp10::condition::kDecodeError, "a performative is malformed"});
    } else if constexpr (std::is_same_v<Performative, amqp10::Transfer>) {
      this->on(performative, body.payload);
    } else {
      this->on(performative);
    }
    return true;
  };
  return ((body.performative == Performatives::kDescriptor.number && take(Performatives{})) || ...);
}

void Amqp10Client::take_body(const amqp10::FrameBody& body) {
  using namespace amqp10;
  const bool has_session = step_ >= Step::kAttach && step_ <= Step::kLinked;
  const bool is_taken =
      (has_session && dispatch<Transfer, Disposition, Flow, Attach, Detach>(body)) ||
      (step_ == Step::kMechanisms && dispatch<SaslMechanisms>(body)) ||
      (step_ == Step::kOutcome && dispatch<SaslOutcome>(body)) ||
      (step_ == Step::kOpen && dispatch<Open>(body)) ||
      (step_ == Step::kBegin && dispatch<Begin>(body)) ||
      (step_ >= Step::kBegin && step_ <= Step::kEnd && dispatch<End>(body)) ||
      (step_ >= Step::kOpen && dispatch<Close>(body));
  if (!is_taken && step_ < Step::kEnd)
    complain({condition::kIllegalState, "a frame is not expected now"});
}

void Amqp10Client::complain(const amqp10::Error& error) {
  if (step_ >= Step::kOpen && step_ != Step::kClose) framer_.send(amqp10::Close{error});
  fail("the server has broken the protocol: " + std::string(error.description.value_or("")));
}

void Amqp10Client::give_up(std::string reason) {
  if (error_.empty() && step_ != Step::kClose) framer_.send(amqp10::Close{});
  fail(std::move(reason));
}

// ---- the connection and the session ----

void Amqp10Client::on(const amqp10::SaslMechanisms& offer) {
  if (!has_symbol(offer.mechanisms, options_.mechanism)) {
    std::string names;
    for (const std::string_view name : offer.mechanisms) names.append(" ").append(name);
    return fail("the server does not offer the SASL mechanism " + options_.mechanism +
                ", only:" + servers_words(names));
  }
  amqp10::SaslInit init{.mechanism = options_.mechanism, .initial_response = options_.response};
  if (!options_.sasl_hostname.empty()) init.hostname = options_.sasl_hostname;
  framer_.send(init);
  step_ = Step::kOutcome;
}

void Amqp10Client::on(const amqp10::SaslOutcome& outcome) {
  if (outcome.code == amqp10::kSaslOk) return send_open();
  fail("the server has refused the login with " + options_.mechanism +
       (outcome.code == amqp10::kSaslRefused ? "" : " because of an error of its own"));
}

void Amqp10Client::send_open() {
  const std::string properties = connection_properties(name_);
  amqp10::Open open{.container_id = options_.container_id.empty() ? terminus_.container_id
                                                                  : options_.container_id,
                    .hostname = options_.hostname,
                    .max_frame_size = options_.max_frame_size,
                    .properties = amqp10::Value::of(properties)};
  if (options_.idle_time_out != 0) open.idle_time_out = options_.idle_time_out;
  output_ += amqp10::kProtocolHeader;
  framer_.send(open);
  step_ = Step::kHeader;
}

void Amqp10Client::on(const amqp10::Open& open) {
  servers_idle_time_out_ = open.idle_time_out.value_or(0);
  offers_management_ = has_symbol(open.offered_capabilities, "LINK_PAIR_V1_0");
  framer_.begin(open.max_frame_size);
  step_ = Step::kBegin;
}

void Amqp10Client::on(const amqp10::Begin& begin) {
  framer_.on(begin);
  attach();
}

// The session ends first: RabbitMQ has handled its frames when it answers that.
void Amqp10Client::close() {
  if (step_ < Step::kLinked) return fail("closed");
  if (step_ > Step::kLinked) return;
  if (receiver_) receiver_->release_all();
  if (receiver_) receiver_->detach(leaves_for_good_);
  if (sender_) sender_->detach(true);
  framer_.send(amqp10::End{});
  step_ = Step::kEnd;
}

void Amqp10Client::on(const amqp10::End& end) {
  if (step_ != Step::kEnd)
    return give_up("the server has ended the session" + servers_reason(end.error));
  framer_.send(amqp10::Close{});
  step_ = Step::kClose;
}

void Amqp10Client::on(const amqp10::Close& close) {
  give_up(step_ == Step::kClose
              ? "closed"
              : "the server has closed the connection" + servers_reason(close.error));
}

// ---- links ----

void Amqp10Client::attach() {
  const Amqp10Attach request(terminus_);
  sender_.reset();
  receiver_.reset();
  if (terminus_.role == amqp10::kSender) sender_.emplace(framer_, request.get(), listener_);
  if (terminus_.role == amqp10::kReceiver) receiver_.emplace(framer_, request.get(), listener_);
  step_ = Step::kAttach;
}

void Amqp10Client::on(const amqp10::Attach& attach) {
  const auto answer = [this, &attach](auto& link) {
    if (!link || link->state() != Amqp10Link::State::kAttaching)
      return complain({amqp10::condition::kIllegalState, "an attach answers no request"});
    link->on(attach);
    if (step_ == Step::kAttach && link->is_attached()) step_ = Step::kLinked;
    has_linked_ = has_linked_ || step_ == Step::kLinked;
  };
  if (const auto source = amqp10::decode<amqp10::Source>(attach.source))
    has_filter_ = source->filter.items().left() != 0;
  attach.role == amqp10::kReceiver ? answer(sender_) : answer(receiver_);
  continue_declaration();
}

Amqp10Link* Amqp10Client::link_with(std::uint32_t servers_handle) {
  if (receiver_ && receiver_->has_servers_handle(servers_handle)) return &*receiver_;
  if (sender_ && sender_->has_servers_handle(servers_handle)) return &*sender_;
  complain({amqp10::condition::kUnattachedHandle, "a frame names no attached link"});
  return nullptr;
}

void Amqp10Client::on(const amqp10::Detach& detach) {
  Amqp10Link* link = link_with(detach.handle);
  if (!link) return;
  const bool is_answer = link->state() == Amqp10Link::State::kDetaching;
  link->on_detach(detach);
  if (is_answer && receiver_ && step_ == Step::kLinked && !terminus_.is_settled)
    receiver_->release_all();
  if (is_answer) return continue_declaration();
  const bool is_missing = detach.error && detach.error->condition == amqp10::condition::kNotFound;
  if (step_ == Step::kAttach && is_missing && offers_management_ && !has_declared_ &&
      is_declarable(terminus_))
    return begin_declaration();
  const char* const deed = step_ == Step::kAttach   ? "refused the link"
                           : step_ == Step::kLinked ? "detached the link"
                                                    : "refused to declare the queue";
  give_up(std::string("the server has ") + deed + servers_reason(detach.error));
}

void Amqp10Client::on(const amqp10::Flow& flow) {
  framer_.on(flow);
  const Amqp10Link* link = flow.handle ? link_with(*flow.handle) : nullptr;
  if (!error_.empty()) return;
  if (receiver_ && link == &*receiver_) receiver_->on(flow);
  if (sender_ && link == &*sender_) sender_->on(flow);
  if (sender_) sender_->send_rest();
  continue_declaration();
}

void Amqp10Client::on(const amqp10::Transfer& transfer, std::string_view payload) {
  framer_.count_incoming_transfer();
  if (!receiver_ || !receiver_->has_servers_handle(transfer.handle))
    return complain({amqp10::condition::kUnattachedHandle, "a transfer names no receiving link"});
  if (const std::optional<amqp10::Error> fault = receiver_->on(transfer, payload)) complain(*fault);
}

// A source that settles or releases a delivery by itself ignores the later outcome.
void Amqp10Client::on(const amqp10::Disposition& disposition) {
  if (sender_ && disposition.role == amqp10::kReceiver) sender_->on(disposition);
}

// ---- a missing queue ----

void Amqp10Client::begin_declaration() {
  SessionListener& self = *this;
  sender_.emplace(framer_, Amqp10Attach(amqp10::kSender).get(), self);
  receiver_.emplace(framer_, Amqp10Attach(amqp10::kReceiver).get(), self);
  step_ = Step::kDeclaration;
}

// The request waits until there is credit for it and for its answer.
void Amqp10Client::continue_declaration() {
  if (!sender_ || !receiver_ || !error_.empty()) return;
  if (!has_declared_ && sender_->may_send() && receiver_->is_attached()) {
    has_declared_ = true;
    receiver_->grant(1, 1);
    sender_->send(1, queue_declaration(terminus_.address));
  } else if (sender_->state() == Amqp10Link::State::kDetached &&
             receiver_->state() == Amqp10Link::State::kDetached) {
    attach();
  }
}

void Amqp10Client::on_delivery(DeliveryTag /*tag*/, bool /*redelivered*/, MessageRef message) {
  if (const std::optional<std::string> fault = declaration_fault(message->body()))
    return give_up("the server has refused to declare the queue: " + *fault);
  if (sender_) sender_->detach(true);
  if (receiver_) receiver_->detach(true);
}

void Amqp10Client::on_confirm(PublishSequence /*sequence*/, bool /*multiple*/, bool accepted) {
  if (!accepted) give_up("cannot declare the queue: " + refusal());
}

// ---- what the bridge asks ----

void Amqp10Client::consume(const BridgeRoute& route, std::uint64_t most) {
  constexpr std::int64_t kMost = UINT16_MAX;
  const std::int64_t prefetch = route.prefetch == 0 ? kMost : std::min(route.prefetch, kMost);
  if (receiver_ && step_ == Step::kLinked && error_.empty())
    receiver_->grant(most, static_cast<std::uint32_t>(prefetch));
}

// Not every server answers an echo, but its detach comes after its last transfer.
void Amqp10Client::stop_consuming(const BridgeRoute& route, bool for_good) {
  leaves_for_good_ = for_good;
  consume(route, 0);
  if (receiver_ && step_ == Step::kLinked && terminus_.is_settled) receiver_->detach(for_good);
}

void Amqp10Client::acknowledge(DeliveryTag tag, bool multiple) {
  if (receiver_ && step_ == Step::kLinked && error_.empty()) receiver_->accept(tag, multiple);
}

void Amqp10Client::unlink() {
  assert(receiver_ && step_ == Step::kLinked);
  receiver_->grant(0, 1);
  receiver_->release_all();
  receiver_->detach(true);
}

void Amqp10Client::link_to(std::string address) {
  assert(receiver_ && receiver_->state() == Amqp10Link::State::kDetached);
  terminus_.address = std::move(address);
  attach();
}

bool Amqp10Client::may_publish() const {
  return step_ == Step::kLinked && error_.empty() && sender_ && sender_->may_send();
}

void Amqp10Client::publish(const BridgeRoute& /*route*/, const Message& message) {
  if (sender_) sender_->send(++published_, message.body());
}

void Amqp10Client::end_turn() {
  if (step_ != Step::kLinked || !error_.empty()) return;
  if (sender_) sender_->end_turn();
  if (receiver_) receiver_->end_turn();
  if (framer_.owes_flow() && !framer_.is_congested()) framer_.send_flow({});
}

}  // namespace coney
