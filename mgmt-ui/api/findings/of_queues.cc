#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "broker/arguments/mqtt_queues.h"
#include "mgmt-ui/api/findings/finding.h"

namespace coney::management::findings {
namespace {

constexpr double kBacklog = 1000;  // Messages that nobody reads.
constexpr double kFast = 10;       // Messages a second.
constexpr double kStuck = 100;     // Unacknowledged messages, without any acknowledgement.
constexpr double kLate = 600'000;  // Milliseconds that the oldest ready message may wait.
constexpr double kLongHeld = 300;  // Seconds that a consumer may hold a message.
constexpr double kNearTimeout = 0.8;

struct DeathCause {
  std::string_view reason, text, fix;
  bool is_from_waiting = false;
  double rate = 0;
};
constexpr DeathCause kDeathCauses[] = {
    {"rejected", "rejected",
     "Consumers reject messages. To find out why, inspect the messages in the dead letter queue."},
    {"expired", "expired",
     "Messages expire before a consumer takes them. Add consumers, or raise message-ttl.", true},
    {"maxlen", "maxlen", "The queue is full. Add consumers, or raise max-length.", true},
    {"delivery_limit", "delivery limit",
     "Consumers repeatedly fail on the same messages. Inspect these messages in the dead letter "
     "queue."}};

class QueueCheck {
 public:
  QueueCheck(Row queue, Row trend, Row oldest) : queue_(queue), trend_(trend), oldest_(oldest) {
    for (DeathCause cause : kDeathCauses) {
      cause.rate = queue["dead_letters_details"][cause.reason]["rate"].number();
      if (cause.rate > 0 && death_rate_ > 0) deaths_.push_back(cause);
    }
    std::ranges::stable_sort(deaths_, std::greater(), &DeathCause::rate);
  }

  Findings findings() const {
    if (queue_["state"].text() == "down") {
      return {{.kind = "queue_down",
               .weight = 800,
               .title = "Queue " + name_ + " is down",
               .reason = "The messages in the queue are unavailable.",
               .fix = "Check the log of the node that hosts the queue.",
               .shared_title = "{} queues are down"}};
    }
    if (queue_["state"].text() == "minority" || queue_["type"].text() == "stream" ||
        is_of_exchange() || is_retry_queue() || is_offline_session())
      return {};
    Findings found;
    if (auto finding = of_consumption()) found.push_back(std::move(*finding));
    if (deaths_.empty()) return found;
    if (!found.empty() && deaths_.front().is_from_waiting) {
      found.front().reason += " " + dying();
    } else {
      found.push_back({.kind = "dead_lettering",
                       .weight = death_rate_ >= kFast ? 550 : 340,
                       .title = name_ + " is dead-lettering messages",
                       .reason = dying(),
                       .fix = std::string(deaths_.front().fix),
                       .shared_title = "{} queues are dead-lettering messages"});
    }
    return found;
  }

 private:
  Row setting(const std::string& key) const {
    const Row argument = queue_["arguments"]["x-" + key];
    return argument.exists() ? argument : queue_["effective_policy_definition"][key];
  }
  bool is_of_exchange() const {
    return name_.starts_with("amq.delayed.") || name_.starts_with("amq.deduplicated.") ||
           name_.starts_with("amq.history.");
  }
  // Keeping messages for a client that is away is the purpose of such a queue.
  bool is_offline_session() const {
    return consumers_ == 0 && name_.starts_with(kMqttSubscriptionPrefix);
  }
  // Messages wait out their TTL there. Unlike a work queue whose consumers have stopped, it has had
  // none.
  bool is_retry_queue() const {
    const bool had_consumers =
        consumers_ + stats_["deliver"].number() + stats_["deliver_no_ack"].number() != 0 ||
        trend_["had_consumers"].is(true);
    if (had_consumers || !setting("dead-letter-exchange").exists()) return false;
    if (deaths_.empty())
      return setting("message-ttl").exists() || queue_["dead_letters"]["expired"].number() != 0;
    return deaths_.size() == 1 && deaths_.front().reason == "expired";
  }
  bool is_late() const { return queue_["oldest_ready_age_ms"].number() > kLate; }
  // A queue that is being drained has left its trend behind.
  bool has_grown() const {
    return trend_["change"].number() > 0 && ready_ >= 0.9 * trend_["change"].number();
  }
  bool is_long() const {
    return ready_ >= kBacklog || (ready_ > 0 && growth_ >= kFast) || has_grown();
  }
  bool is_near_timeout() const {
    return oldest_["timeout"].number() > 0 &&
           oldest_["age"].number() * 1000 > oldest_["timeout"].number() * kNearTimeout;
  }

  // A queue has at most one of these findings, because the others follow from it.
  std::optional<Finding> of_consumption() const {
    if (queue_["paused"].is(true) && (is_long() || is_late())) {
      return Finding{
          .kind = "queue_paused",
          .weight = 360,
          .title = name_ + " is paused",
          .reason = waiting(),
          .fix = "Resume the queue on its page. Until then, consumers receive no messages.",
          .shared_title = "{} queues are paused"};
    }
    if (consumers_ == 0 && is_long()) {
      return Finding{.kind = "no_consumers",
                     .weight = growth_ >= kFast || has_grown() ? 600 : 300,
                     .title = name_ + " has no consumers",
                     .reason = waiting() + " The queue has no consumers.",
                     .fix =
                         "Start a consumer, set a length limit or TTL with a policy, or delete the "
                         "queue if it is no longer needed.",
                     .shared_title = "{} queues have no consumers"};
    }
    if (auto finding = of_unacknowledged()) return finding;
    if (consumers_ == 0 || !((growth_ >= kFast && ready_ >= kBacklog) || is_late() || has_grown()))
      return std::nullopt;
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
    const double unacked = queue_["messages_unacknowledged"].number();
    const bool is_held = oldest_["age"].number() >= kLongHeld;
    const bool is_silent =
        consumers_ > 0 && unacked > 0 && stats_["deliver"].exists() && ack_rate_ == 0;
    if (is_silent && (unacked >= kStuck || is_held || is_long() || is_late())) {
      const std::string held =
          fmt::format("{} held by {}, and none has been acknowledged recently.",
                      amount_is(unacked, "message"), plural(consumers_, "consumer"));
      return Finding{.kind = "not_acknowledging",
                     .weight = 380,
                     .title = "Consumers of " + name_ + " are not acknowledging messages",
                     .reason = joined({held, state}),
                     .fix =
                         "Check whether the consumers are stuck. Closing their connections "
                         "requeues the messages for other consumers.",
                     .tab = "unacked",
                     .shared_title = "Consumers of {} queues are not acknowledging messages"};
    }
    if (!is_held) return std::nullopt;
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

  std::string how_to_speed_up() const {
    constexpr double kBusy = 0.9, kQuick = 100;
    if (lacks_credit())
      return "The consumers grant no link credit, or their session windows are closed. Check "
             "whether they are stuck.";
    if (queue_["consumer_capacity"].number(1) >= kBusy)
      return "Add consumers, or find out what makes them slow.";
    if (ack_rate_ / consumers_ < kQuick)
      return "The consumers are busy: add consumers, or shorten the processing time per message.";
    return "The consumers are fast and spend time waiting for deliveries: raise their " +
           limit_of_consumers() + ".";
  }

  // A busy link is often without credit for a moment, so the rate has to agree.
  bool lacks_credit() const {
    return queue_["link_consumers_without_credit"].number() >= consumers_ &&
           stats_["deliver_get_details"]["rate"].number() == 0;
  }

  std::string limit_of_consumers() const {
    const double links = queue_["link_consumers"].number();
    return links == 0            ? "prefetch"
           : links >= consumers_ ? "link credit"
                                 : "prefetch or link credit";
  }

  bool is_held_by_link() const { return oldest_["container_id"].exists(); }

  std::string waiting() const {
    if (ready_ == 0) return "";
    std::string text = amount_is(ready_, "message") + " ready";
    if (has_grown()) {
      text += fmt::format(", and the queue has grown by {} in the last {}",
                          count(trend_["change"].number()),
                          duration(trend_["seconds"].number() * 1000));
    } else if (growth_ >= kFast) {
      text += ", and the queue is growing by " + rate(growth_);
    }
    if (is_late())
      text += "; the oldest message has waited " + duration(queue_["oldest_ready_age_ms"].number());
    return text + ".";
  }

  std::string holding() const {
    if (!oldest_.exists()) return "";
    const Row tag = oldest_["consumer_tag"];
    const char* consequence =
        is_held_by_link() ? "the message will be released" : "its channel will be closed";
    return fmt::format(
        "{} ({}) has held the message at position {} for {}{}.",
        tag.exists() ? "The consumer " + tag.text() : "A basic.get client",
        joined({oldest_["user_provided_name"].text(), oldest_["user"].text()}, ", "),
        count(oldest_["position"].number()), duration(oldest_["age"].number() * 1000),
        is_near_timeout() ? fmt::format("; {} at the {} consumer timeout", consequence,
                                        duration(oldest_["timeout"].number()))
                          : "");
  }

  std::string dying() const {
    const std::string exchange = setting("dead-letter-exchange").text();
    const Row key = setting("dead-letter-routing-key");
    const std::string target =
        !exchange.empty() ? "exchange " + exchange
                          : "queue " + (key.exists() ? key.text() : "named by their routing key");
    std::vector<std::string> causes;
    causes.reserve(deaths_.size());
    for (const DeathCause& cause : deaths_)
      causes.push_back(fmt::format("{} {}", rate(cause.rate), cause.text));
    return fmt::format(
        "Messages are dead-lettered to the {} at {}: {}. The total since startup is {}.", target,
        rate(death_rate_), joined(causes, ", "), count(stats_["dead_letter"].number()));
  }

  const Row queue_, trend_, oldest_, stats_ = queue_["message_stats"];
  const std::string name_ = queue_["name"].text() + " (" + queue_["vhost"].text() + ")";
  const double ready_ = queue_["messages_ready"].number();
  const double consumers_ = queue_["consumers"].number();
  const double growth_ = queue_["messages_details"]["rate"].number();
  const double ack_rate_ = stats_["ack_details"]["rate"].number();
  const double death_rate_ = stats_["dead_letter_details"]["rate"].number();
  std::vector<DeathCause> deaths_;  // The most frequent cause comes first.
};

}  // namespace

void check_queue(Row queue, Row trend, Row oldest, Findings& found) {
  for (Finding& finding : QueueCheck(queue, trend, oldest).findings()) {
    finding.vhost = queue["vhost"].text();
    finding.name = queue["name"].text();
    finding.page = {"queues", finding.vhost, finding.name};
    found.push_back(std::move(finding));
  }
}

}  // namespace coney::management::findings
