// Copies one stream from RabbitMQ, and follows it. The stream here knows how far the copy is, so
// after any fault this task asks it, and subscribes again.

#include "broker/bridge/move/copied_chunk.h"
#include "broker/bridge/move/move_tasks.h"
#include "broker/bridge/move/stream_session.h"
#include "broker/bridge/move/target_vhost.h"
#include "broker/model/trace/broker_event.h"

namespace coney::moving {
namespace {

class StreamCopy final : public BridgeTask, private SessionListener {
 public:
  StreamCopy(const BridgeContext& context, const BridgePlan& plan) : BridgeTask(context, plan) {}

  void turn(Clock::time_point now) override {
    if (const auto lost = source_.check(now); lost && !deadline_ && knows_place_)
      note_failure(*lost);
    const bool has_news = !knows_place_ || part_.from != part_.next;
    if (!deadline_ && !is_storing_ && has_news && now >= retry_at_) store();
    if (!deadline_ && knows_place_) read(now);
    source_.flush(part_bytes_ < kPartBytes || deadline_);
    has_ended_ = deadline_ && (now >= *deadline_ || !source_.session());
  }

  void stop(bool /*for_good*/, Clock::time_point deadline) override {
    if (!deadline_ && source_.session()) source_.session()->close();
    deadline_ = std::min(deadline, deadline_.value_or(deadline));
  }
  bool has_ended() const override { return has_ended_; }

  amqp::Table fields() override {
    amqp::Table all =
        with_fields({{"vhost", plan_.vhost}, {"stream", plan_.name}, {"reason", error_}});
    if (complete_at_) all.set("complete_ms", milliseconds_since(*complete_at_));
    return all;
  }

 private:
  static constexpr std::size_t kPartBytes = std::size_t{1} << 20, kCredit = 256;
  static constexpr std::chrono::seconds kPause{1};

  // The chunk in front of the wanted offset shows that RabbitMQ's stream still reaches that far.
  std::unique_ptr<BridgeSession> make_session(const AmqpUri& uri) {
    needs_chunk_ = part_.next != 0;
    return std::make_unique<StreamSession>(uri, part_.next - (needs_chunk_ ? 1 : 0),
                                           static_cast<SessionListener&>(*this));
  }

  void on_delivery(DeliveryTag tag, bool /*redelivered*/, MessageRef chunk) override {
    probed_at_ = complete_at_ = std::nullopt;
    if (deadline_) return;
    if (needs_chunk_ && has_later_messages(chunk->body(), part_.next, newest_time_))
      return source_.session()->fail(
          "the stream on RabbitMQ has been replaced; delete its copy and start the move again");
    needs_chunk_ = false;
    if (!add_chunk(chunk->body(), part_, offsets_))
      return source_.session()->fail("a chunk is damaged");
    if (!part_.entries.empty()) newest_time_ = std::max(newest_time_, part_.entries.back().time);
    if (part_.from != part_.next) part_bytes_ += chunk->size();
    source_.session()->acknowledge(tag, false);
  }
  void on_confirm(PublishSequence /*sequence*/, bool /*multiple*/, bool /*accepted*/) override {}

  void read(Clock::time_point now) {
    source_.connect_if_due(now);
    auto* const session = static_cast<StreamSession*>(source_.session());
    if (!session || !session->is_idle()) return;
    session->consume({.queue = plan_.name}, kCredit);
    if (!session->is_idle() || is_storing_ || part_.from != part_.next) return;
    if (probed_at_ && now < *probed_at_ + kPause) return;
    if (probed_at_ && needs_chunk_)
      return note_failure("the stream on RabbitMQ is shorter than its copy");
    complete_at_ = std::exchange(probed_at_, now);
    if (complete_at_) note_success();
    session->probe();
    store();  // The copy may have been deleted.
  }

  void store() {
    is_storing_ = true;
    part_bytes_ = 0;
    const QueuePosition next = part_.next;
    target_.copy(plan_.name, std::exchange(part_, {next, next}), [this, next](const Asked& asked) {
      is_storing_ = false;
      const auto copied = asked.answer.stream ? asked.answer.stream->value : std::nullopt;
      if (knows_place_ && copied == next) return needs_chunk_ ? void() : note_success();
      if (source_.session()) source_.session()->fail("the copy begins again");
      knows_place_ = false;
      newest_time_ = copied ? asked.answer.stream->time : 0;
      probed_at_ = complete_at_ = std::nullopt;
      part_ = {copied.value_or(0), copied.value_or(0)};
      part_bytes_ = 0;
      if (copied) return learn_offsets();
      retry_at_ = Clock::now() + kPause;
      const bool has_diverged = asked.answer.status == QueueStatus::kNotEmpty;
      note_failure(has_diverged ? "the stream on Coney has other messages at these offsets; let "
                                  "its consumers finish on RabbitMQ, and delete it there"
                                : asked.obstacle);
    });
  }

  void learn_offsets() {
    is_storing_ = true;
    target_.inspect(plan_.name, [this](const Asked& asked) {
      is_storing_ = false;
      knows_place_ = asked.answer.stream != nullptr;
      if (knows_place_) offsets_ = KnownOffsets(asked.answer.stream->offsets);
    });
  }

  void note_success() {
    state_ = BridgeStatus::State::kRunning;
    error_.clear();
  }

  void note_failure(std::string_view reason) {
    state_ = BridgeStatus::State::kFailed;
    error_ = reason;
    probed_at_ = complete_at_ = std::nullopt;
  }

  BridgeEnd source_{end_at(plan_.move->stream_uris, plan_.vhost, context_,
                           std::bind_front(&StreamCopy::make_session, this)),
                    *this};
  TargetVhost target_{context_, plan_.vhost};
  CopyEntries part_;  // It follows the part that is being stored.
  KnownOffsets offsets_;
  std::uint64_t newest_time_ = 0;
  std::size_t part_bytes_ = 0;
  bool knows_place_ = false, is_storing_ = false, needs_chunk_ = false, has_ended_ = false;
  Clock::time_point retry_at_;
  std::optional<Clock::time_point> probed_at_, complete_at_, deadline_;
};

}  // namespace

std::unique_ptr<BridgeTask> make_stream_copy(const BridgeContext& context, const BridgePlan& plan) {
  return std::make_unique<StreamCopy>(context, plan);
}

}  // namespace coney::moving
