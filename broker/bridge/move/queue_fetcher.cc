// Moves the messages of a vhost's queues from RabbitMQ. It visits the queues in turn over three
// connections, and leaves a queue alone while it has consumers there. A message is acknowledged
// only when its queue here has stored it.

#include <algorithm>
#include <map>

#include "broker/base/log/log.h"
#include "broker/bridge/move/batch_reader.h"
#include "broker/bridge/move/target_vhost.h"
#include "broker/model/trace/broker_event.h"

namespace coney::moving {
namespace {

using namespace std::chrono_literals;

class QueueFetcher final : public BridgeTask, private SessionListener {
 public:
  QueueFetcher(const BridgeContext& context, const BridgePlan& plan) : BridgeTask(context, plan) {
    for (const auto& [name, queue] : plan.move->vhosts.at(plan.vhost)) {
      if (queue.way != Way::kStream) visit_after(queues_.emplace_back(Source{name, queue.way}), 0s);
    }
    uncounted_ = queues_.size();
  }

  void turn(Clock::time_point now) override {
    if (const auto lost = counter_.check(now)) lose_counter(*lost);
    if (auto batch = reader_.turn(now)) take(*std::exchange(reading_, nullptr), std::move(*batch));
    if (!deadline_) {
      if (now >= renew_at_) {
        renew_at_ = now + 1s;
        target_.renew(plan_.move, renewals_++);
      }
      visit_next(now);
      read_next();
    } else if (storing_ == 0 && !reading_ && !std::exchange(is_closing_, true)) {
      reader_.close();
      if (counter_.session()) counter_.session()->close();
    }
    counter_.flush(true);
    reader_.flush();
    has_ended_ = deadline_ &&
                 (now >= *deadline_ || (is_closing_ && !counter_.session() && reader_.is_closed()));
  }

  void stop(bool /*for_good*/, Clock::time_point deadline) override {
    deadline_ = std::min(deadline, deadline_.value_or(deadline));
  }
  bool has_ended() const override { return has_ended_; }

  amqp::Table fields() override {
    amqp::Array open;
    Clock::time_point oldest_count = Clock::now(), last_emptied;
    for (const Source& queue : queues_) {
      oldest_count = std::min(oldest_count, queue.is_missing ? oldest_count : queue.counted_at);
      last_emptied = std::max(last_emptied, queue.empty_since.value_or(Clock::time_point::max()));
      if (queue.empty_since && queue.reason.empty()) continue;
      open.push_back(amqp::Value::table(with_fields({{"name", queue.name},
                                                     {"left", queue.ready + queue.batch.size()},
                                                     {"consumers", queue.consumers},
                                                     {"delays", queue.delays()},
                                                     {"reason", queue.reason}})));
    }
    amqp::Table all = with_fields({{"vhost", plan_.vhost},
                                   {"reason", error_},
                                   {"queues", amqp::Value::array(std::move(open))}});
    // Otherwise a dead letter may have gone into a queue that had been counted already.
    if (last_emptied <= oldest_count) all.set("complete_ms", milliseconds_since(oldest_count));
    return all;
  }

 private:
  static constexpr std::size_t kBatchBytes = std::size_t{4} << 20, kLargestBatch = 1000;
  static constexpr std::chrono::seconds kUntilListed{8};
  static constexpr unsigned kTriesWithSections = 2;

  // At any time a queue is due, or is being counted, read or stored.
  struct Source {
    std::string name;
    Way way{};
    std::uint64_t ready = 0, consumers = 0;
    Clock::time_point counted_at{};
    std::optional<Clock::time_point> empty_since{};
    bool is_missing = false, was_visited = false;
    std::string reason{};
    std::size_t batch_size = 8;
    // RabbitMQ ends a session of AMQP 1.0 at a message that it cannot convert, and counts that as a
    // failed delivery of the whole batch. So the messages of that batch are then looked at singly.
    unsigned failed_views = 0;
    std::size_t single_views = 0, plain_batch_size = 1;
    bool feeds_others = false, expires_messages = false, is_quorum = false;
    // RabbitMQ lists a new client only after some seconds. So of a queue that may have retries,
    // only messages that were counted that long ago are read.
    std::uint64_t ripe = 0;
    Clock::time_point ripe_at{};
    bool needs_ripe = false;
    // New retries may have taken the place of counted ones that have expired. So the first and the
    // last batches wait again after they are read, as does each batch that follows an expiry.
    bool is_batch_unripe = false, is_first_ripe = false, is_expiring = false;
    Clock::time_point read_at{};
    std::vector<Fetched> batch{};
    std::uint64_t epoch = 0;  // Of the batch.
    // RabbitMQ counts each delivery, so a full queue gets no new batch until it is shorter.
    std::uint64_t length_here = 0;
    bool is_full = false;

    // A retry has to expire where its consumer is. A look at the messages of a quorum queue would
    // change their order.
    bool delays() const { return feeds_others && (expires_messages || is_quorum); }
  };

  void on_delivery(DeliveryTag /*tag*/, bool /*redelivered*/, MessageRef /*message*/) override {}
  void on_confirm(PublishSequence /*sequence*/, bool /*multiple*/, bool /*accepted*/) override {}

  void visit_after(Source& queue, Clock::duration pause, std::string_view reason = "") {
    queue.reason = reason;
    due_.emplace(Clock::now() + pause, &queue);
  }
  Clock::duration idle_pause() const { return 1s + std::ssize(queues_) * 1ms; }

  void note_visit(Source& queue) {
    if (!std::exchange(queue.was_visited, true)) --uncounted_;
  }

  void lose_counter(const std::string& reason) {
    if (deadline_) return;
    state_ = BridgeStatus::State::kFailed;
    error_ = reason;
    if (!counting_) return;
    counting_->empty_since.reset();
    note_visit(*counting_);
    visit_after(*std::exchange(counting_, nullptr), 10s, reason);
  }

  void visit_next(Clock::time_point now) {
    counter_.connect_if_due(now);
    if (!counter_.session() || !counter_.session()->is_idle()) return;
    state_ = BridgeStatus::State::kRunning;
    error_.clear();
    if (due_.empty() || due_.begin()->first > Clock::now()) return;
    Source& queue = *due_.extract(due_.begin()).mapped();
    if (queue.epoch != reader_.epoch()) keep(queue, {});
    if (queue.batch.empty()) return count(queue, now);
    queue.is_batch_unripe ? store_unless_awaited(queue) : store(queue);
  }

  bool is_awaited_there(const Asked& asked) const {
    return asked.feeds_others && (asked.has_old_clients || consumers_ != 0);
  }

  void store_unless_awaited(Source& queue) {
    target_.count(queue.name, [this, &queue](const Asked& asked) {
      queue.is_batch_unripe = !asked.obstacle.empty();
      queue.read_at = Clock::now();
      if (is_awaited_there(asked) && queue.epoch == reader_.epoch()) {
        for (const Fetched& each : queue.batch) reader_.give_back(each.tag);
        keep(queue, {});
      }
      visit_after(queue, queue.is_batch_unripe ? 1s : 0s, asked.obstacle);
    });
  }

  void count(Source& queue, Clock::time_point now) {
    const auto answered = [this, &queue, now](std::string_view answer) {
      const auto counts = amqp::decode_arguments<amqp::QueueDeclareOk>(answer);
      if (!counts) return counter_.session()->fail("cannot decode queue.declare-ok");
      counted(queue, *counts, now);
    };
    counting_ = &queue;
    counter_.channel()->call(amqp::QueueDeclare{.queue = queue.name, .passive = true}, answered,
                             [this, &queue, now] { counted(queue, std::nullopt, now); });
  }

  void counted(Source& queue, const std::optional<amqp::QueueDeclareOk>& counts,
               Clock::time_point asked_at) {
    counting_ = nullptr;
    queue.is_missing = !counts;
    queue.counted_at = asked_at;
    note_visit(queue);
    // A quorum queue goes on counting the move's own consumer for a moment.
    if (counts && counts->consumer_count != 0 && asked_at < queue.read_at + 2s)
      return visit_after(queue, 50ms);
    if (counts && counts->message_count < queue.ready) queue.is_expiring = true;
    if (counts && counts->message_count > queue.ready && queue.expires_messages) queue.ripe = 0;
    consumers_ -= queue.consumers;
    queue.ready = counts ? counts->message_count : 0;
    queue.consumers = counts ? counts->consumer_count : 0;
    consumers_ += queue.consumers;
    if (queue.ripe == 0) {
      queue.ripe_at = asked_at + kUntilListed;
      queue.is_first_ripe = true;
      queue.is_expiring = false;
    }
    queue.ripe = queue.ripe == 0 ? queue.ready : std::min(queue.ripe, queue.ready);
    queue.empty_since = queue.empty_since.value_or(asked_at);
    if (queue.ready + queue.consumers != 0) queue.empty_since.reset();
    if (!counts) return visit_after(queue, 15s, "the queue is deleted or down on RabbitMQ");
    if (queue.ready == 0 || queue.consumers != 0) return visit_after(queue, idle_pause());
    target_.count(queue.name, [this, &queue](const Asked& asked) {
      if (!asked.obstacle.empty()) return visit_after(queue, idle_pause(), asked.obstacle);
      if (asked.feeds_others && uncounted_ != 0) return visit_after(queue, idle_pause());
      queue.feeds_others = is_awaited_there(asked);
      queue.expires_messages |= asked.has_time_to_live;
      queue.is_quorum = asked.is_quorum;
      queue.needs_ripe = asked.feeds_others && !queue.feeds_others;
      if (queue.delays() || (queue.needs_ripe && Clock::now() < queue.ripe_at))
        return visit_after(queue, idle_pause());
      const std::uint64_t length = asked.answer.messages;
      const bool is_shorter = length < std::exchange(queue.length_here, length) || length == 0;
      if (queue.is_full && !is_shorter) return visit_after(queue, idle_pause(), Stored::kFull);
      readable_.push_back(&queue);
    });
  }

  void read_next() {
    if (reading_ || readable_.empty() || held_bytes_ > BatchReader::kMostBytes) return;
    Source& queue = *(reading_ = readable_.front());
    readable_.pop_front();
    context_.wake();
    const bool is_plain = queue.failed_views == kTriesWithSections;
    const std::size_t wanted = is_plain                  ? queue.plain_batch_size
                               : queue.single_views != 0 ? 1
                                                         : queue.batch_size;
    const auto size = static_cast<std::uint16_t>(
        std::min<std::uint64_t>(wanted, queue.needs_ripe ? queue.ripe : queue.ready));
    reader_.begin(queue.name, is_plain ? Way::kConsume : queue.way, size);
    if (!is_plain) return;
    log::warning(log::Category::kShovel,
                 "move of the queue '{}' in vhost '{}': RabbitMQ cannot show the next message over "
                 "AMQP 1.0, so {} come as messages of 0-9-1",
                 queue.name, plan_.vhost, size);
  }

  static void note_views(Source& queue, const BatchReader::Result& batch) {
    if (batch.lacks_views) {
      if (queue.single_views == 0) queue.single_views = queue.batch_size;
      ++queue.failed_views;
    }
    if (batch.messages.empty()) return;
    const bool was_plain = std::exchange(queue.failed_views, 0) == kTriesWithSections;
    queue.plain_batch_size = was_plain ? std::min(4 * queue.plain_batch_size, kLargestBatch) : 1;
    queue.single_views -= std::min(queue.single_views, batch.messages.size());
  }

  void take(Source& queue, BatchReader::Result batch) {
    note_views(queue, batch);
    queue.read_at = Clock::now();
    queue.expires_messages |= std::ranges::any_of(
        batch.messages, [](const Fetched& each) { return has_expiration(*each.message); });
    if (queue.delays()) {
      for (const Fetched& each : std::exchange(batch.messages, {})) reader_.give_back(each.tag);
    }
    if (batch.messages.empty()) {
      queue.batch_size = 1;
      return visit_after(queue, batch.error.empty() || batch.lacks_views ? 0s : 5s, batch.error);
    }
    std::size_t largest = 1;
    for (const Fetched& each : batch.messages) largest = std::max(largest, each.message->size());
    queue.batch_size =
        std::min({4 * batch.messages.size(), kBatchBytes / largest + 1, kLargestBatch});
    queue.ready -= std::min<std::uint64_t>(queue.ready, batch.messages.size());
    queue.ripe -= std::min<std::uint64_t>(queue.ripe, batch.messages.size());
    queue.epoch = reader_.epoch();
    keep(queue, std::move(batch.messages));
    queue.is_batch_unripe =
        queue.needs_ripe && queue.expires_messages &&
        (std::exchange(queue.is_first_ripe, false) || std::exchange(queue.is_expiring, false) ||
         queue.ready < queue.batch_size);
    queue.is_batch_unripe ? visit_after(queue, kUntilListed) : store(queue);
  }

  void keep(Source& queue, std::vector<Fetched> batch) {
    for (const Fetched& each : queue.batch) held_bytes_ -= each.message->size();
    for (const Fetched& each : batch) held_bytes_ += each.message->size();
    queue.batch = std::move(batch);
  }

  // After a refusal one message goes ahead, so that a later one cannot overtake it.
  void store(Source& queue) {
    std::vector<MessageRef> messages;
    Transfer marks;
    for (const Fetched& each : queue.batch) {
      messages.push_back(each.message);
      if (each.redelivered) marks.redelivered = messages.size();
      if (queue.is_full) break;
    }
    ++storing_;
    target_.store(queue.name, std::move(messages), marks,
                  std::bind_front(&QueueFetcher::stored, this, std::ref(queue)));
  }

  void stored(Source& queue, const Stored& result) {
    --storing_;
    queue.read_at = Clock::now();
    std::vector<Fetched> rest;
    for (std::size_t n = 0; n != queue.batch.size() && queue.epoch == reader_.epoch(); ++n) {
      const Fetched& each = queue.batch[n];
      if (result.answer.has_taken(n)) {
        reader_.acknowledge(each.tag);
      } else {
        rest.push_back({each.tag, each.redelivered || result.is_uncertain, each.message});
      }
    }
    keep(queue, std::move(rest));
    queue.is_full = result.obstacle == Stored::kFull;
    queue.length_here = 0;
    visit_after(queue, result.obstacle.empty() ? 0ms : 500ms, result.obstacle);
  }

  std::deque<Source> queues_;
  std::multimap<Clock::time_point, Source*> due_;
  std::deque<Source*> readable_;
  Source *counting_ = nullptr, *reading_ = nullptr;
  std::size_t storing_ = 0, held_bytes_ = 0;
  // A missing queue closes the channel, so counting has a connection without messages.
  BridgeEnd counter_{end_at(plan_.move->amqp_uris, plan_.vhost, context_), *this};
  BatchReader reader_{context_, plan_};
  TargetVhost target_{context_, plan_.vhost};
  std::uint64_t consumers_ = 0, uncounted_ = 0;  // Of all queues on RabbitMQ.
  Clock::time_point renew_at_;
  std::int64_t renewals_ = 0;
  std::optional<Clock::time_point> deadline_;
  bool is_closing_ = false, has_ended_ = false;
};

}  // namespace

std::unique_ptr<BridgeTask> make_queue_fetcher(const BridgeContext& context,
                                               const BridgePlan& plan) {
  return std::make_unique<QueueFetcher>(context, plan);
}

}  // namespace coney::moving
