#include "mgmt-ui/features/findings/of_queues.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "broker/protocols/mqtt/state/mqtt_queues.h"

namespace coney::management::findings {
namespace {

constexpr double kLongHeld = 300;  // Seconds that a consumer may hold a message.
constexpr double kNearTimeout = 0.8;

struct DeathCause {
  std::string_view text, fix;
  bool is_from_waiting = false;
  double rate = 0;
};
// In the order of DeathReason.
constexpr DeathCause kDeathCauses[] = {
    {"rejected",
     "Consumers reject messages. To find out why, inspect the messages in the dead letter queue."},
    {"expired",
     "Messages expire before a consumer takes them. Add consumers, or raise message-ttl.", true},
    {"maxlen", "The queue is full. Add consumers, or raise max-length.", true},
    {"delivery limit",
     "Consumers repeatedly fail on the same messages. Inspect these messages in the dead letter "
     "queue."}};

// Keeping messages is the purpose of an MQTT session whose client is away. A queue that ends with
// its client, such as Celery's for results, is read only when that client wants an answer.
bool may_go_unread(const QueueMemory& memory) {
  constexpr std::uint64_t kMostReplies = 100'000;
  const QueueRecord& queue = *memory.record;
  const bool has_replies = queue.auto_delete && queue.arguments.find("x-expires") != nullptr &&
                           memory.last.ready < kMostReplies;
  return memory.last.consumers == 0 && (is_mqtt_subscription(queue) || has_replies);
}

class QueueCheck {
 public:
  QueueCheck(const QueueMemory& memory, const QueueHealthView& queue, const TrendView& trend,
             const std::optional<UnackedView>& oldest)
      : memory_(memory), queue_(queue), trend_(trend), oldest_(oldest) {
    for (std::size_t reason = 0; DeathCause cause : kDeathCauses) {
      cause.rate = memory.death_rate(reason++);
      death_rate_ += cause.rate;
      if (cause.rate > 0) deaths_.push_back(cause);
    }
    std::ranges::stable_sort(deaths_, std::greater(), &DeathCause::rate);
  }

  Findings findings() const {
    if (!queue_.is_running || is_retry_queue() || may_go_unread(memory_) ||
        has_waiting_dead_letters(memory_, trend_))
      return {};
    Findings found;
    if (auto finding = of_consumption()) found.push_back(std::move(*finding));
    if (deaths_.empty() || only_retries()) return found;
    if (!found.empty() && deaths_.front().is_from_waiting) {
      found.front().reason += " " + dying();
    } else {
      found.push_back({.kind = "dead_lettering",
                       .weight = death_rate_ >= QueueMemory::kFast ? 550 : 340,
                       .title = name_ + " is dead-lettering messages",
                       .reason = dying(),
                       .fix = std::string(deaths_.front().fix),
                       .shared_title = "{} queues are dead-lettering messages"});
    }
    return found;
  }

 private:
  const amqp::Value* setting(const std::string& key) const {
    const amqp::Value* argument = queue_.arguments.find("x-" + key);
    return argument ? argument : queue_.policy.find(key);
  }
  std::optional<std::string> text_setting(const std::string& key) const {
    const amqp::Value* value = setting(key);
    if (!value) return std::nullopt;
    return value->as_string() ? *value->as_string() : "";
  }
  // Retries are a part of normal work, unless they are many for a long time.
  bool only_retries() const {
    constexpr Millisecond kLong = 60'000;
    return memory_.retries &&
           (death_rate_ < QueueMemory::kFast || memory_.dying.age(memory_.observed_at) < kLong);
  }
  bool had_consumers() const { return memory_.had_consumers || trend_.had_consumers; }
  // Messages wait out their TTL there. Unlike a work queue whose consumers have stopped, it has had
  // none.
  bool is_retry_queue() const {
    if (had_consumers() || !setting("dead-letter-exchange")) return false;
    if (!deaths_.empty()) return deaths_.size() == 1 && deaths_.front().text == "expired";
    return memory_.role == QueueRole::kRetry || setting("message-ttl") ||
           queue_.expired_dead_letters != 0;
  }
  // A queue that is being drained has left its trend behind.
  bool has_grown() const {
    return !memory_.limit(&Threshold::max_length) && trend_.change > 0 &&
           ready_ >= 0.9 * static_cast<double>(trend_.change);
  }
  bool is_long() const { return memory_.is_long() || has_grown(); }
  bool lacks_consumers() const {
    if (consumers_ != 0 || memory_.limit(&Threshold::min_consumers)) return false;
    if (!memory_.unattended.is_due()) return has_grown() && !had_consumers();
    if (memory_.is_abandoned()) return true;
    // The workers of an application may start a good while after its publishers.
    constexpr Millisecond kTimeToStart = 45'000;
    return is_long() && (memory_.last.ready >= QueueMemory::kBacklog || has_grown() ||
                         memory_.unattended.age(memory_.observed_at) >= kTimeToStart);
  }
  // Consumers that are reconnecting are as slow as they were.
  bool has_slow_consumers() const {
    if (!memory_.had_consumers || memory_.unattended.is_due() || memory_.ruled.is_due())
      return false;
    return (memory_.falling_behind.is_due() && is_long()) || memory_.is_late() || has_grown();
  }
  // With a large prefetch, a message waits for its turn behind all others that the consumer holds.
  bool is_held_too_long() const {
    const double age = oldest_ ? oldest_->age : 0;
    if (age < kLongHeld || age * 1000 < static_cast<double>(memory_.longest_ack_pause()) ||
        memory_.last.has_scheduling_consumer)
      return false;
    return memory_.silent.is_due() || age * memory_.ack_rate() > 2 * unacked_;
  }
  bool is_near_timeout() const {
    return timeout_ > 0 && oldest_->age * 1000 > timeout_ * kNearTimeout;
  }

  // A queue has at most one of these findings, because the others follow from it.
  std::optional<Finding> of_consumption() const {
    if (queue_.is_paused && (is_long() || memory_.is_late())) {
      return Finding{
          .kind = "queue_paused",
          .weight = 360,
          .title = name_ + " is paused",
          .reason = waiting(),
          .fix = "Resume the queue on its page. Until then, consumers receive no messages.",
          .shared_title = "{} queues are paused"};
    }
    if (lacks_consumers()) {
      return Finding{
          .kind = "no_consumers",
          .weight = memory_.growing.is_due() || has_grown() || memory_.is_abandoned() ? 600 : 300,
          .title = name_ + " has no consumers",
          .reason = waiting() + " The queue has no consumers.",
          .fix =
              memory_.is_abandoned()
                  ? "Start the consumers again, and look in their logs for why they have stopped."
                  : "Start a consumer, set a length limit or TTL with a policy, or delete the "
                    "queue if it is no longer needed.",
          .shared_title = "{} queues have no consumers"};
    }
    if (auto finding = of_unacknowledged()) return finding;
    if (!has_slow_consumers()) return std::nullopt;
    return Finding{
        .kind = "consumers_slow",
        .weight = 350,
        .title = "Consumers of " + name_ + " are not keeping up",
        .reason = joined({waiting(), "The queue has " + plural(consumers_, "consumer") + "."}),
        .fix = how_to_speed_up(),
        .shared_title = "Consumers of {} queues are not keeping up"};
  }

  std::optional<Finding> of_unacknowledged() const {
    const std::string state = joined({holding(), waiting()});
    if (is_near_timeout()) {
      return Finding{.kind = "consumer_timeout",
                     .weight = 700,
                     .title = "A consumer of " + name_ + " is about to time out",
                     .reason = state,
                     .fix =
                         "Check what the consumer is doing. If processing takes this long, raise "
                         "the consumer timeout or acknowledge earlier.",
                     .tab = "unacked",
                     .shared_title = "Consumers of {} queues are about to time out"};
    }
    if (auto finding = of_rules()) return finding;
    if (memory_.is_stuck()) {
      return Finding{
          .kind = "not_acknowledging",
          .weight = 620,
          .title = "Consumers of " + name_ + " are not acknowledging messages",
          .reason = joined({silence(), state,
                            memory_.last.has_scheduling_consumer
                                ? "In Celery, tasks with an ETA may have filled the prefetch."
                                : ""}),
          .fix =
              "Check whether the consumers are stuck. Closing their connections "
              "requeues the messages for other consumers. If their work takes this "
              "long, set a threshold with a longer pause.",
          .tab = "unacked",
          .shared_title = "Consumers of {} queues are not acknowledging messages"};
    }
    if (!is_held_too_long()) return std::nullopt;
    return Finding{
        .kind = "message_held",
        .weight = 330,
        .title = "A message in " + name_ + " has been unacked for a long time",
        .reason = state,
        .fix =
            "Check what the consumer is doing. If it is acknowledging other messages, it holds "
            "more than it can process: " +
            std::string(is_held_by_link() ? "less link credit" : "a lower prefetch") +
            " leaves them to other consumers.",
        .tab = "unacked",
        .shared_title = "Messages in {} queues have been unacked for a long time"};
  }

  // A key is a part of a message, so only those who may read the queue get to see it.
  std::optional<Finding> of_rules() const {
    if (const auto* group = memory_.stuck_group()) {
      return Finding{
          .kind = "group_stuck",
          .weight = 615,
          .title = "A message group in " + name_ + " is stuck",
          .reason = joined(
              {fmt::format("{} waiting behind a message that was first delivered {} ago.",
                           amount_is(static_cast<double>(group->messages), "message"),
                           duration(static_cast<double>(memory_.observed_at - group->since))),
               holding()}),
          .fix =
              "The queue's page shows the group and its holder. Check that consumer, or set a "
              "delivery limit if the message keeps failing. If the work takes this long, set a "
              "threshold with a longer pause.",
          .shared_title = "Message groups in {} queues are stuck"};
    }
    if (!memory_.last.has_full_index) return std::nullopt;
    return Finding{.kind = "delivery_index_full",
                   .weight = 605,
                   .title = name_ + " lacks the memory for more groups and delivery times",
                   .reason =
                       "Newer messages wait until earlier ones have left, whatever their groups "
                       "and times are.",
                   .fix = "Raise the node's memory limit, or reduce the backlog.",
                   .shared_title = "{} queues lack the memory for more groups and delivery times"};
  }

  std::string silence() const {
    if (!memory_.stuck.is_due()) {
      return fmt::format("A consumer holds several messages, and has acknowledged none for {}.",
                         duration(static_cast<double>(memory_.last.silent_for)));
    }
    return fmt::format("{} held by {}, and none has been acknowledged for {}.",
                       amount_is(unacked_, "message"), plural(consumers_, "consumer"),
                       duration(static_cast<double>(memory_.stuck.age(memory_.observed_at))));
  }

  std::string how_to_speed_up() const {
    constexpr double kBusy = 0.9, kQuick = 100;
    if (consumers_ == 0) return "Check that the consumers reconnect.";
    if (lacks_credit())
      return "The consumers grant no link credit, or their session windows are closed. Check "
             "whether they are stuck.";
    if (queue_.consumer_capacity >= kBusy)
      return "Add consumers, or find out what makes them slow.";
    if (queue_.ack_rate / consumers_ < kQuick)
      return "The consumers are busy: add consumers, or shorten the processing time per message.";
    return "The consumers are fast and spend time waiting for deliveries: raise their " +
           limit_of_consumers() + ".";
  }

  // A busy link is often without credit for a moment, so the rate has to agree.
  bool lacks_credit() const {
    return queue_.links.without_credit >= memory_.last.consumers && queue_.delivery_rate == 0;
  }

  std::string limit_of_consumers() const {
    const double links = static_cast<double>(queue_.links.count);
    return links == 0            ? "prefetch"
           : links >= consumers_ ? "link credit"
                                 : "prefetch or link credit";
  }

  bool is_held_by_link() const { return oldest_ && oldest_->client.container_id; }

  std::string waiting() const {
    if (ready_ == 0) return "";
    std::string text = amount_is(ready_, "message") + " ready";
    if (has_grown()) {
      text += fmt::format(", and the queue has grown by {} in the last {}",
                          count(static_cast<double>(trend_.change)),
                          duration(static_cast<double>(trend_.seconds) * 1000));
    } else if (memory_.growing.is_due()) {
      text += ", and the queue is growing by " + rate(memory_.growth);
    }
    if (memory_.is_late())
      text +=
          "; the oldest message has waited " + duration(static_cast<double>(memory_.oldest_age()));
    return text + ".";
  }

  std::string holding() const {
    if (!oldest_) return "";
    const auto& tag = oldest_->consumer_tag;
    const char* consequence =
        is_held_by_link() ? "the message will be released" : "its channel will be closed";
    return fmt::format(
        "{} ({}) has held the message at position {} for {}{}.",
        tag ? "The consumer " + *tag : "A basic.get client",
        joined({oldest_->client.user_provided_name.value_or(""), oldest_->user}, ", "),
        count(static_cast<double>(oldest_->position)), duration(oldest_->age * 1000),
        is_near_timeout()
            ? fmt::format("; {} at the {} consumer timeout", consequence, duration(timeout_))
            : "");
  }

  std::string dying() const {
    const std::string exchange = text_setting("dead-letter-exchange").value_or("");
    const auto key = text_setting("dead-letter-routing-key");
    const std::string target = !exchange.empty()
                                   ? "exchange " + exchange
                                   : "queue " + key.value_or("named by their routing key");
    std::vector<std::string> causes;
    causes.reserve(deaths_.size());
    for (const DeathCause& cause : deaths_)
      causes.push_back(fmt::format("{} {}", rate(cause.rate), cause.text));
    return fmt::format(
        "Messages are dead-lettered to the {} at {}: {}. The total since startup is {}.", target,
        rate(death_rate_), joined(causes, ", "), count(static_cast<double>(queue_.dead_letters)));
  }

  const QueueMemory& memory_;
  const QueueHealthView& queue_;
  const TrendView& trend_;
  const std::optional<UnackedView>& oldest_;
  const std::string name_ = label_of(*memory_.record);
  const double ready_ = static_cast<double>(memory_.last.ready);
  const double unacked_ = static_cast<double>(memory_.last.unacknowledged);
  const double consumers_ = static_cast<double>(memory_.last.consumers);
  const double timeout_ = static_cast<double>(oldest_ ? oldest_->timeout.value_or(0) : 0);
  double death_rate_ = 0;
  std::vector<DeathCause> deaths_;  // The most frequent cause comes first.
};

}  // namespace

bool is_suspect(const QueueMemory& memory) {
  const bool is_late = memory.is_late() && !memory.unattended.is_due();
  return (memory.is_long() || is_late || memory.is_stuck() || memory.is_abandoned() ||
          memory.stuck_group() || memory.last.has_full_index || memory.dying.is_due()) &&
         !may_go_unread(memory);
}

void check_queue(const QueueMemory& memory, const QueueHealthView& queue, const TrendView& trend,
                 const std::optional<UnackedView>& oldest, Findings& found) {
  for (Finding& finding : QueueCheck(memory, queue, trend, oldest).findings())
    found.push_back(about_queue(*memory.record, std::move(finding)));
}

}  // namespace coney::management::findings
