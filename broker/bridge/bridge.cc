#include "broker/bridge/bridge.h"

#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"
#include "broker/topology/topology.h"

namespace coney {
namespace {

constexpr const char* kOtherHistory =
    "the stream lacks the last message, and is read from its beginning";
constexpr std::size_t kMostInTransit = std::size_t{16} << 20;  // bytes
constexpr std::chrono::milliseconds kAfterRefusal{200}, kAfterManyRefusals{2000};
constexpr std::chrono::seconds kBetweenSourceChecks{10};
constexpr std::int64_t kUsualPrefetch = 1000, kUsualReconnectDelay = 5,
                       kLongestReconnectDelay = 86'400;

}  // namespace

Bridge::Bridge(const BridgeContext& context, BridgePlan plan, Ends ends)
    : BridgeTask(context, std::move(plan)),
      route_{.consumer_tag = "amq.ctag-" + plan_.id(),
             .prefetch = plan_.number("src-prefetch-count").value_or(kUsualPrefetch),
             .acknowledges = plan_.acknowledges()},
      source_(setup_of(std::move(ends.source), ends.name, std::move(ends.source_terminus)), *this),
      destination_(
          setup_of(std::move(ends.destination), ends.name, std::move(ends.destination_terminus)),
          *this),
      place_(plan_, static_cast<std::uint64_t>(
                        std::chrono::system_clock::to_time_t(context.server.wall_clock()))),
      awaits_confirms_(plan_.awaits_confirms()),
      pause_(kAfterRefusal) {}

BridgeEnd::Setup Bridge::setup_of(std::vector<AmqpUri> uris, const std::string& name,
                                  std::optional<Amqp10Terminus> terminus) const {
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
          delay,         std::move(terminus)};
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
    consume(now);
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
    transit_.source_lost();
    if (place_.start() && source->contains("x-stream-offset")) {
      place_.note_no_stream();
      route_.consumer_arguments.erase("x-stream-offset");
    }
    place_.end_consumer();
    was_consuming_ = false;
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

// Preparing may cost the channel, so that is set up afterwards. A session of AMQP 1.0 is idle only
// when it has set up its link.
void Bridge::get_ready(Clock::time_point now) {
  if (!source_.session()) choose_start();
  source_.connect_if_due(now);
  destination_.connect_if_due(now);
  while (const auto stage = advance(source_, source_stage_)) {
    if (!source_.channel()) continue;
    const auto prefetch =
        static_cast<std::uint16_t>(std::min<std::int64_t>(route_.prefetch, UINT16_MAX));
    if (stage == Stage::kPreparing) prepare_source(*source_.channel());
    if (stage == Stage::kReady) check_at_ = now + kBetweenSourceChecks;
    if (stage == Stage::kTuning)
      source_.channel()->call(amqp::BasicQos{.prefetch_count = prefetch});
  }
  while (const auto stage = advance(destination_, destination_stage_)) {
    if (!destination_.channel()) continue;
    if (stage == Stage::kPreparing) prepare_destination(*destination_.channel());
    if (stage == Stage::kTuning && awaits_confirms_)
      destination_.channel()->call(amqp::ConfirmSelect{});
  }
}

void Bridge::check_source_if_due(Clock::time_point now) {
  if (now < check_at_ || !source_.channel() || !source_.session()->is_idle()) return;
  check_at_ = now + kBetweenSourceChecks;
  check_source(*source_.channel());
}

// ---- the place in a stream ----

void Bridge::choose_start() {
  const std::optional<amqp::Value> start = place_.start();
  if (!start) return;
  route_.consumer_arguments.set("x-stream-offset", *start);
  source_.set_consumer_arguments(route_.consumer_arguments);
}

// A consumer of a stream that was cancelled is replaced only when its messages have arrived.
void Bridge::consume(Clock::time_point now) {
  BridgeSession& source = *source_.session();
  const std::uint64_t most = wants_messages(now) ? room() : 0;
  if (most != 0 && !was_consuming_ && place_.start() && source_.channel()) {
    if (!source.is_idle() || transit_.size() != 0) return;
    place_.end_consumer();
    choose_start();
  }
  was_consuming_ = most != 0;
  source.consume(route_, most);
  if (was_consuming_ && source.is_idle() && place_.has_waited_in_vain(now))
    source.fail(kOtherHistory);
  store_place(now, false);
}

void Bridge::store_place(Clock::time_point now, bool is_last) {
  const std::optional<std::string> value = place_.take_change(now, is_last);
  plan_.stream_place = ends_for_good_ ? "" : place_.stored();
  if (!value || ends_for_good_) return;
  context_.server.topology->submit(
      {}, PutGlobalParameter{{StreamPlace::parameter_of(plan_, context_.server.config), *value}});
}

// ---- messages ----

void Bridge::on_delivery(DeliveryTag tag, bool redelivered, MessageRef message) {
  if (source_stage_ != Stage::kReady || phase_ >= Phase::kClosing) return;
  if (!route_.acknowledges && source_.channel()) tag = 0;
  if ((tag != 0 && room() == 0) || !source_.session()->error().empty()) return;
  using enum StreamPlace::Verdict;
  const auto verdict = place_.take(tag, *message, plan_.local_stream);
  if (verdict == kIsOfOtherHistory) return source_.session()->fail(kOtherHistory);
  if (verdict == kBeginsEarlier)
    return source_.session()->fail(
        "the source is a stream, and is read from the shovel's beginning");
  transit_.add(tag, verdict == kHasArrived && source_.session()->heeds_start()
                        ? MessageRef()
                        : convert(std::move(message), redelivered));
}

void Bridge::on_confirm(PublishSequence sequence, bool multiple, bool accepted) {
  transit_.confirm(sequence, multiple, accepted);
  if (accepted || !destination_.session()) return;
  retry_at_ = Clock::now() + pause_;
  refusal_ = "destination " + destination_.uri().shown + ": " + destination_.session()->refusal();
}

bool Bridge::is_held_up() const {
  return !refusal_.empty() && pause_ == kAfterManyRefusals;
}

void Bridge::retry_if_due(Clock::time_point now) {
  const bool has_progressed =
      std::exchange(arrived_before_, transit_.arrived()) != transit_.arrived();
  if (has_progressed || transit_.size() == 0) {
    pause_ = kAfterRefusal;
    if (!transit_.is_refused()) refusal_.clear();
  }
  if (now >= retry_at_ && transit_.retry()) pause_ = std::min(2 * pause_, kAfterManyRefusals);
}

void Bridge::forward(Clock::time_point now) {
  if (phase_ >= Phase::kClosing) return;
  retry_if_due(now);
  while (destination_stage_ == Stage::kReady && !destination_.is_congested() &&
         destination_.session()->may_publish()) {
    const Message* message = transit_.send_next();
    if (!message) break;
    send(*message);
    if (!awaits_confirms_) transit_.confirm_all();
  }
  end_sending();
  for (const auto& [tag, multiple] : transit_.take_acknowledgements())
    source_.session()->acknowledge(tag, multiple);
  place_.note_arrived(transit_.acknowledged());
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
  BridgeSession *source = source_.session(), *destination = destination_.session();
  if (source_stage_ == Stage::kReady) source->stop_consuming(route_, ends_for_good_);
  const bool is_through = transit_.size() == 0 &&
                          (source_stage_ != Stage::kReady || source->is_idle()) &&
                          (destination_stage_ != Stage::kReady || destination->is_idle());
  const bool is_stuck = destination_stage_ != Stage::kReady || transit_.is_refused();
  if (phase_ == Phase::kDraining && (is_through || is_stuck)) {
    phase_ = Phase::kClosing;
    store_place(now, true);
    if (ends_for_good_ && source_stage_ == Stage::kReady && source_.channel())
      clean_up(*source_.channel());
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
