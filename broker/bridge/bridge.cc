#include "broker/bridge/bridge.h"

#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"

namespace coney {
namespace {

constexpr std::size_t kMostInTransit = std::size_t{16} << 20;  // bytes
constexpr std::chrono::milliseconds kAfterRefusal{200};
constexpr std::chrono::seconds kBetweenSourceChecks{10};
constexpr std::int64_t kUsualPrefetch = 1000, kUsualReconnectDelay = 5,
                       kLongestReconnectDelay = 86'400;

}  // namespace

Bridge::Bridge(const BridgeContext& context, BridgePlan plan, Ends ends)
    : context_(context),
      plan_(std::move(plan)),
      route_{.consumer_tag = "amq.ctag-" + plan_.id(),
             .prefetch = plan_.number("src-prefetch-count").value_or(kUsualPrefetch)},
      source_(setup_of(std::move(ends.source), ends.name), *this),
      destination_(setup_of(std::move(ends.destination), ends.name), *this),
      acknowledges_(plan_.text("ack-mode") != "no-ack"),
      awaits_confirms_(acknowledges_ && plan_.text("ack-mode") != "on-publish") {}

BridgeEnd::Setup Bridge::setup_of(std::vector<AmqpUri> uris, const std::string& name) const {
  const auto serve = [&shards = context_.server.shards](std::unique_ptr<Transport> transport) {
    const auto count = [](const Shard* shard) { return shard->connections().count(); };
    std::ranges::min(shards, {}, count)->connections().hand_over(std::move(transport));
  };
  // Only a shovel takes 0 for "never". A link tries again soon, but not in a busy loop.
  const std::int64_t shortest = plan_.kind == BridgeKind::kShovel ? 0 : 1;
  const std::chrono::seconds delay(
      std::clamp(plan_.number("reconnect-delay").value_or(kUsualReconnectDelay), shortest,
                 kLongestReconnectDelay));
  return {context_.loop, &context_.server.config, serve, context_.wake, std::move(uris), name,
          delay};
}

void Bridge::provide_queue(ClientSession& at, const QueueRecord& queue,
                           const ClientSession::Then& then) {
  at.call(amqp::QueueDeclare{.queue = queue.name, .passive = true}, then, [&at, queue, then] {
    at.call(amqp::QueueDeclare{.queue = queue.name,
                               .durable = queue.durable,
                               .auto_delete = queue.auto_delete,
                               .arguments = encoded_arguments(queue.arguments)},
            then);
  });
}

void Bridge::turn(Clock::time_point now) {
  notice_losses(now);
  if (!is_stopping()) get_ready(now);
  forward(now);
  if (is_stopping()) {
    wind_down(now);
  } else if (source_stage_ == Stage::kReady && destination_stage_ == Stage::kReady) {
    state_ = BridgeStatus::State::kRunning;
    consume(wants_messages(now));
    check_source_if_due(now);
  }
  destination_.flush(true);
  source_.flush(transit_.bytes() < kMostInTransit || phase_ == Phase::kClosing);
}

// ---- connections ----

void Bridge::notice_losses(Clock::time_point now) {
  const auto source = source_.check(now), destination = destination_.check(now);
  if (source) {
    source_stage_ = Stage::kConnecting;
    consumes_ = false;
    if (acknowledges_) transit_.source_lost();
  }
  if (destination) {
    destination_stage_ = Stage::kConnecting;
    transit_.destination_lost();
  }
  if (is_stopping() || (!source && !destination)) return;
  state_ = BridgeStatus::State::kFailed;
  error_ = source ? "source " + *source : "destination " + *destination;
  if (source_.has_given_up() || destination_.has_given_up())
    stop(false, now + std::chrono::seconds(1));
}

// The next stage, when all calls of this one are answered.
std::optional<Bridge::Stage> Bridge::advance(BridgeEnd& end, Stage& stage) {
  if (stage == Stage::kReady || !end.session() || !end.session()->is_idle()) return std::nullopt;
  return stage = static_cast<Stage>(static_cast<int>(stage) + 1);
}

// Preparing may cost the channel, so that is set up afterwards.
void Bridge::get_ready(Clock::time_point now) {
  source_.connect_if_due(now);
  destination_.connect_if_due(now);
  while (const auto stage = advance(source_, source_stage_)) {
    const auto prefetch =
        static_cast<std::uint16_t>(std::min<std::int64_t>(route_.prefetch, UINT16_MAX));
    if (stage == Stage::kPreparing) prepare_source(*source_.session());
    if (stage == Stage::kReady) check_at_ = now + kBetweenSourceChecks;
    if (stage == Stage::kTuning)
      source_.session()->call(amqp::BasicQos{.prefetch_count = prefetch});
  }
  while (const auto stage = advance(destination_, destination_stage_)) {
    if (stage == Stage::kPreparing) prepare_destination(*destination_.session());
    if (stage == Stage::kTuning && awaits_confirms_)
      destination_.session()->call(amqp::ConfirmSelect{});
  }
}

void Bridge::check_source_if_due(Clock::time_point now) {
  if (now < check_at_ || !source_.session()->is_idle()) return;
  check_at_ = now + kBetweenSourceChecks;
  check_source(*source_.session());
}

void Bridge::consume(bool on) {
  if (std::exchange(consumes_, on) == on) return;
  ClientSession& source = *source_.session();
  if (!on) return source.call(amqp::BasicCancel{.consumer_tag = route_.consumer_tag});
  source.call(amqp::BasicConsume{.queue = route_.queue,
                                 .consumer_tag = route_.consumer_tag,
                                 .no_ack = !acknowledges_,
                                 .arguments = encoded_arguments(route_.consumer_arguments)});
}

// ---- messages ----

void Bridge::on_delivery(DeliveryTag tag, bool redelivered, MessageRef message) {
  if (source_stage_ != Stage::kReady || phase_ >= Phase::kClosing) return;
  ++deliveries_;
  if (!acknowledges_ || takes_one_more())
    transit_.add(acknowledges_ ? tag : deliveries_, convert(std::move(message), redelivered));
}

void Bridge::on_confirm(PublishSequence sequence, bool multiple, bool accepted) {
  if (!accepted) retry_at_ = Clock::now() + kAfterRefusal;
  transit_.confirm(sequence, multiple, accepted);
}

void Bridge::forward(Clock::time_point now) {
  if (phase_ >= Phase::kClosing) return;
  if (now >= retry_at_) transit_.retry();
  while (destination_stage_ == Stage::kReady && !destination_.is_congested() &&
         !destination_.session()->is_blocked()) {
    const Message* message = transit_.send_next();
    if (!message) break;
    destination_.session()->publish(
        route_.exchange ? *route_.exchange : message->exchange(),
        route_.routing_key ? *route_.routing_key : message->routing_key(), route_.mandatory,
        *message);
    if (!awaits_confirms_) transit_.confirm_all();
  }
  for (const auto& [tag, multiple] : transit_.take_acknowledgements()) {
    if (acknowledges_) source_.session()->acknowledge(tag, multiple);
  }
}

// ---- the end ----

void Bridge::stop(bool for_good, Clock::time_point deadline) {
  deadline_ = is_stopping() ? std::min(deadline_, deadline) : deadline;
  if (is_stopping()) return;
  phase_ = Phase::kDraining;
  ends_for_good_ = for_good;
  context_.wake();
}

void Bridge::wind_down(Clock::time_point now) {
  consume(false);
  ClientSession *source = source_.session(), *destination = destination_.session();
  const bool is_through =
      transit_.size() == 0 && (source_stage_ != Stage::kReady || source->is_idle());
  const bool is_stuck = destination_stage_ != Stage::kReady || transit_.is_refused();
  if (phase_ == Phase::kDraining && (is_through || is_stuck)) {
    phase_ = Phase::kClosing;
    if (ends_for_good_ && source_stage_ == Stage::kReady) clean_up(*source);
    if (source) source->close();
    if (destination) destination->close();
    context_.wake();
  }
  if (!source && !destination) phase_ = Phase::kEnded;
  if (now < deadline_ || has_ended()) return;
  if (source) source->fail("closed");
  if (destination) destination->fail("closed");
  context_.wake();
}

}  // namespace coney
