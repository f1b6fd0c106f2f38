#include "tests/sim/cluster/protocols/amqp10_session.h"

#include "protocols/amqp10/address.h"

namespace coney::sim::cluster {
namespace {

constexpr std::uint32_t kCreditWithoutLimit = 1000;

std::string address_of(const Outgoing& message) {
  if (message.exchange.empty()) return amqp10::queue_address(message.key);
  return fmt::format("/exchanges/{}/{}", amqp10::percent_encode(message.exchange),
                     amqp10::percent_encode(message.key));
}

v10::Item offset_spec_of(const StreamStart& start) {
  using enum StreamStart::Kind;
  if (start.kind == kOffset) return static_cast<std::uint64_t>(start.value);
  if (start.kind == kAge) return fmt::format("{}s", start.value);
  if (start.kind == kTime) return v10::Timestamp{start.value * 1000};
  return std::string(start.kind == kFirst ? "first" : start.kind == kLast ? "last" : "next");
}

}  // namespace

Amqp10Session::Amqp10Session(World& world, Node& node, std::uint64_t seed)
    : Amqp10Client(world, node, seed),
      piece_(pick<std::size_t>(dice_, {200, 3000, SIZE_MAX, SIZE_MAX})),
      is_anonymous_(dice_.one_in(3)),
      longest_whim_(pick<Time>(dice_, {0s, 100ms, 500ms, 2s})) {}

// An alarm on any node may block a publisher.
Time Amqp10Session::excused_until() const {
  return published_ != 0 ? world_.disturbed.last_held() : Amqp10Client::excused_until();
}

bool Amqp10Session::serve(Time deadline, const std::function<bool()>& is_done) {
  for (;;) {
    steer();
    const Time whim = next_whim_;
    const Time wakes_at = std::min({deadline, now() + 1s, whim > now() ? whim : os::kNever});
    Connection::serve(wakes_at, [&] { return next_whim_ != whim || (is_done && is_done()); });
    if (is_done && is_done()) return true;
    if (now() >= deadline) return false;
  }
}

void Amqp10Session::handle(const v10::Frame& frame) {
  if (frame.is<amqp10::Disposition>()) take_outcomes(frame.as<amqp10::Disposition>());
  if (frame.is<amqp10::Detach>() && (frame.link != receiver_ || !is_subscribed_)) end_by(frame);
  if (!receiver_ || frame.link != receiver_) return;
  if (frame.is<amqp10::Attach>()) is_subscribed_ = !frame.as<amqp10::Attach>().source.is_null();
  if (frame.is<amqp10::Flow>()) {
    trace(Verbosity::kMessages, "the link has the count {} and the credit {}", receiver_->count,
          frame.as<amqp10::Flow>().link_credit.value_or(0));
  }
  if (frame.is<amqp10::Transfer>()) progress_at_ = now();
  for (; !receiver_->deliveries.empty(); receiver_->deliveries.pop_front())
    take_delivery(receiver_->deliveries.front());
}

// ---- publishing ----

void Amqp10Session::listen_to_publishes(ConfirmHandler confirmed, MessageHandler returned) {
  confirmed_ = std::move(confirmed);
  returned_ = std::move(returned);
}

// The broker detaches a link whose queue is gone, which would leave its messages without an answer.
v10::Link& Amqp10Session::sender_for(const std::string& address, MessageId id) {
  const auto attach = [this](std::optional<std::string_view> target) {
    const std::uint8_t only = wants_outcomes_ ? amqp10::kSendsUnsettled : amqp10::kSendsSettled;
    return &protocol_.attach_sender({target}, {pick(dice_, {only, amqp10::kSendsMixed})});
  };
  const auto may_be_gone = [this](const Queue* queue) { return world_.may_be_gone(*queue); };
  if (published_ == 0 && !is_anonymous_ &&
      std::ranges::none_of(world_.ledger[id].queues, may_be_gone)) {
    address_ = address;
    addressed_sender_ = attach(address);
  }
  if (address == address_) return *addressed_sender_;
  if (!anonymous_sender_) anonymous_sender_ = attach(std::nullopt);
  return *anonymous_sender_;
}

std::uint64_t Amqp10Session::publish(const Outgoing& message) {
  const MessageId id = world_.ledger.find(message.body).value_or(0);
  const std::string address = address_of(message);
  v10::Link& sender = sender_for(address, id);
  v10::SendOptions options{.is_settled = !wants_outcomes_, .piece = piece_};
  if (dice_.one_in(50)) {
    v10::SendOptions aborted = options;
    aborted.is_aborted = true;
    const v10::Message nonsense{.body = "aborted", .properties = amqp10::Properties{.to = address}};
    protocol_.send(sender, nonsense.encoded(), aborted);
  }
  const auto to = address == address_ ? std::nullopt : std::optional<std::string_view>(address);
  const std::uint32_t delivery_id =
      protocol_.send(sender, encode_message(world_, message, id, to), options);
  if (wants_outcomes_) unanswered_[delivery_id] = {published_ + 1, id};
  return ++published_;
}

// The broker sends a disposition as a sender only after a consumer timeout, which no run reaches.
void Amqp10Session::take_outcomes(const amqp10::Disposition& disposition) {
  const bool is_released = amqp10::decode<amqp10::Released>(disposition.state).has_value();
  const bool is_rejected = amqp10::decode<amqp10::Rejected>(disposition.state).has_value();
  if (disposition.role != amqp10::kReceiver || !disposition.settled ||
      !(is_released || is_rejected || amqp10::decode<amqp10::Accepted>(disposition.state)))
    violate(11, "{} sends a disposition that is no outcome of a publish", node().name());
  const std::uint32_t last = disposition.last.value_or(disposition.first);
  for (std::uint32_t delivery_id = disposition.first; delivery_id != last + 1; ++delivery_id) {
    const auto sent = unanswered_.extract(delivery_id);
    if (!sent) violate(1, "delivery {} is answered, but waits for no answer", delivery_id);
    if (is_released) returned_({.body = world_.ledger.body_of(sent.mapped().id)});
    confirmed_(sent.mapped().number, false, !is_rejected);
  }
}

// ---- consuming ----

void Amqp10Session::limit_unsettled(std::uint16_t most, [[maybe_unused]] bool is_shared) {
  assert(!is_shared);
  prefetch_ = most;
}

void Amqp10Session::add_filter(const std::string& key, v10::Encoded filter) {
  filters_.emplace_back(key, std::move(filter));
}

void Amqp10Session::subscribe(const Subscription& subscription, MessageHandler delivered) {
  assert(!subscription.is_exclusive && !subscription.ends_at_failover && !receiver_);
  delivered_ = std::move(delivered);
  is_presettled_ = subscription.is_presettled;
  queue_ = &*std::ranges::find(world_.queues, subscription.queue, &Queue::name);
  notes_.emplace(world_, *queue_);
  const auto add = [this](const std::string& kind, const v10::Item& value) {
    add_filter(kind, v10::described(kind, value));
  };
  if (subscription.start) add("rabbitmq:stream-offset-spec", offset_spec_of(*subscription.start));
  if (subscription.filter) add("rabbitmq:stream-filter", *subscription.filter);
  const std::string address = amqp10::queue_address(subscription.queue);
  const v10::Encoded filters = v10::symbol_map(filters_);
  amqp10::Source source{address};
  if (!filters_.empty()) source.filter = amqp10::Value::of(filters.bytes);
  v10::LinkOptions options{is_presettled_
                               ? amqp10::kSendsSettled
                               : pick(dice_, {amqp10::kSendsUnsettled, amqp10::kSendsMixed})};
  if (subscription.priority) options.properties = {{"rabbitmq:priority", *subscription.priority}};
  receiver_ = &protocol_.attach_receiver(source, options);
  if (!is_pulling_ && dice_.one_in(2)) protocol_.grant(*receiver_, room());
  await("attach", [this] { return is_subscribed_; });
}

void Amqp10Session::unsubscribe() {
  protocol_.detach(*receiver_);
  await("detach", [this] { return has_lost_subscription(); });
}

bool Amqp10Session::is_active() const {
  return !has_lost_subscription() && receiver_ && receiver_->is_active.value_or(false);
}

void Amqp10Session::take_delivery(const v10::Delivery& delivery) {
  Received received{++last_tag_, !delivery.header().first_acquirer.value_or(false),
                    joined_body(delivery)};
  const MessageId id = world_.ledger.id_of(received);
  if (delivery.is_settled != is_presettled_)
    violate(11, "{} sends message {} against the link's settlement mode", node().name(), id);
  if (!delivered_) return;
  if (queue_->is_stream()) received.offset = delivery.annotation("x-stream-offset").as_integer();
  if (!is_presettled_) unsettled_[received.tag] = {delivery.id, id};
  check_bare_message(world_, *queue_, id, delivery);
  delivered_(received);
  notes_->check(id, delivery);
}

void Amqp10Session::settle(std::uint64_t tag, Verdict verdict) {
  const Unsettled delivery = unsettled_.extract(tag).mapped();
  if (verdict == Verdict::kAck) return protocol_.settle(delivery.delivery_id, amqp10::Accepted{});
  if (verdict != Verdict::kReject) return give_back(delivery, verdict == Verdict::kFail);
  dice_.one_in(2) ? protocol_.settle(delivery.delivery_id, amqp10::Rejected{})
                  : protocol_.settle(delivery.delivery_id, amqp10::Modified{dice_.one_in(2), true});
}

void Amqp10Session::give_back(const Unsettled& delivery, bool has_failed) {
  if (!has_failed && dice_.one_in(3))
    return protocol_.settle(delivery.delivery_id, amqp10::Released{});
  v10::Entries entries = dice_.one_in(4) ? v10::Entries() : notes_->add(delivery.id);
  if (dice_.one_in(4)) {
    const std::int64_t due = os::this_machine().wall_clock() / 1ms + pick(dice_, {-500, 130, 1310});
    entries.emplace_back("x-opt-delivery-time", v10::Timestamp{due});
  }
  const v10::Encoded annotations = v10::symbol_map(entries);
  amqp10::Modified modified{has_failed};
  if (!entries.empty()) modified.message_annotations = amqp10::Value::of(annotations.bytes);
  protocol_.settle(delivery.delivery_id, modified);
}

void Amqp10Session::ack_up_to(std::uint64_t tag) {
  protocol_.settle(unsettled_.begin()->second.delivery_id, amqp10::Accepted{},
                   unsettled_.at(tag).delivery_id);
  unsettled_.erase(unsettled_.begin(), unsettled_.upper_bound(tag));
}

// ---- credit ----

std::uint32_t Amqp10Session::room() const {
  if (prefetch_ == 0) return kCreditWithoutLimit;
  const std::size_t held = unsettled_.size() + (receiver_->partial ? 1 : 0);
  return held < prefetch_ ? static_cast<std::uint32_t>(prefetch_ - held) : 0;
}

void Amqp10Session::steer() {
  Amqp10Client::steer();
  if (!is_subscribed_ || receiver_->has_sent_detach) return;
  check_drain_is_answered();
  if (is_pulling_) return;
  if (is_busy() && longest_whim_ != 0s && now() >= next_whim_) act_on_whim();
  if (receiver_->is_draining || (is_busy() && now() < holds_credit_until_)) return;
  if (room() == 0 || receiver_->credit() > room() / 2) return;
  protocol_.grant(*receiver_, room());
  // A flow is most likely to cross deliveries right after new credit.
  if (dice_.one_in(4)) next_whim_ = now() + os::draw(dice_, 50us, 3ms);
}

// Most whims wait for the answer to a drain, so that a missing answer shows.
void Amqp10Session::act_on_whim() {
  next_whim_ = now() + os::draw(dice_, 1ms, longest_whim_);
  if (receiver_->is_draining && !dice_.one_in(20)) return;
  const auto credit = static_cast<std::uint32_t>(dice_.below(room() + 1));
  switch (dice_.below(6)) {
    case 0:
      return drain(credit);
    case 1:
      return narrow_window(pick(dice_, {0U, 0U, 1U}), next_whim_);
    case 2:
    case 3:
      holds_credit_until_ = next_whim_;
      trace(Verbosity::kMessages, "sets the credit to {} at the count {}", credit,
            receiver_->count);
      return protocol_.grant(*receiver_, credit, {.echo = dice_.one_in(2)});
    default:
      return;
  }
}

void Amqp10Session::drain(std::uint32_t credit) {
  trace(Verbosity::kMessages, "drains {} at the count {}", credit, receiver_->count);
  progress_at_ = now();
  protocol_.grant(*receiver_, credit, {.drain = true});
}

void Amqp10Session::check_drain_is_answered() const {
  if (receiver_->is_draining && now() > progress_at_ + 10s && world_.is_calm_since(now() - 2s))
    violate(8, "{} does not answer a drain of {}", node().name(), queue_->name);
}

bool Amqp10Session::pull(std::uint32_t credit) {
  const std::int64_t drained = receiver_->drained;
  if (dice_.one_in(3)) {  // The drain crosses the deliveries for the same credit.
    protocol_.grant(*receiver_, credit);
    serve(now(), [] { return true; });
    sleep(os::draw(dice_, 0s, 10ms));
  }
  drain(credit);
  while (!serve(now() + 1s, [this] { return !receiver_->is_draining || receiver_->detached; })) {
  }
  return receiver_->drained != drained;
}

}  // namespace coney::sim::cluster
