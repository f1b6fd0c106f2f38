#include "mgmt-ui/features/messages/inbox/failure.h"

#include <fmt/format.h>

#include <cctype>

#include "broker/model/message/message_draft.h"
#include "mgmt-ui/features/findings/queue_names.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/features/messages/inbox/error_report.h"

namespace coney::management::inbox {
namespace {

using findings::is_named_for_failures;
using findings::is_named_for_waiting;

bool is_rejection(const LastDeath& death) {
  return death.reason == "rejected" || death.reason == "delivery_limit";
}

bool is_no_delay(const LastDeath& death) {
  return death.reason != "expired" || !is_named_for_waiting(death.queue);
}

class Diagnosis {
 public:
  Diagnosis(const Message& message, std::string_view holder, Surroundings& vhost)
      : message_(message), holder_(holder), vhost_(vhost) {}

  std::optional<Failure> failure() {
    constexpr std::size_t kLongestCause = 255, kLongestError = 500;
    const auto report = read_error_report(headers_, holder_);
    const auto way = report ? way_by_report(*report) : way_by_deaths();
    if (!way || way->death.queue == holder_ || awaits_retry(way->death.queue)) return std::nullopt;
    Failure found{*way};
    if (report) {
      found.framework = report->framework;
      found.cause_quotes_error = report->exception.empty();
      found.cause =
          found.cause_quotes_error ? without_ids(report->error) : std::string(report->exception);
      found.error = report->error.substr(0, cut_of(report->error, kLongestError));
    } else if (const auto task = text_header(headers_, "task")) {
      found.framework = "celery";
      found.cause = *task;
    }
    found.cause = found.cause.substr(0, cut_of(found.cause, kLongestCause));
    return found;
  }

 private:
  // A repeated death moves its entry to the front, but keeps the time, which is in whole seconds.
  const LastDeath* first_death(bool (*is_meant)(const LastDeath&)) const {
    const auto first_queue = text_header(headers_, "x-first-death-queue");
    const LastDeath* first = nullptr;
    for (const LastDeath& death : deaths_) {
      if (!is_meant(death)) continue;
      if (death.queue == first_queue) return &death;
      if (!first || death.time <= first->time) first = &death;
    }
    return first;
  }

  std::optional<WayBack> way_by_deaths() {
    if (deaths_.empty() || deaths_.front().queue == holder_) return std::nullopt;
    if (const LastDeath* death = first_death(is_rejection))
      return WayBack{*death, message_.has_died()};
    // Applications also delay messages by letting them expire into a work queue.
    const bool holds_failures = is_named_for_failures(holder_);
    const bool is_work_queue =
        vhost_.has_consumers(holder_) || (settings_ && settings_->dead_letter_exchange);
    if (is_work_queue && !holds_failures) return std::nullopt;
    if (const LastDeath* death = first_death(is_no_delay))
      return WayBack{*death, message_.has_died()};
    return holds_failures ? way_past_delay(deaths_.back()) : std::nullopt;
  }

  // A consumer that publishes to its retry queue itself leaves no entry for its work queue.
  std::optional<WayBack> way_past_delay(const LastDeath& delay) {
    const std::vector<std::string> next = queues_after(delay.queue, delay.routing_key);
    if (next.size() == 1 && next.front() != holder_)
      return WayBack{{next.front(), "retried", delay.time, "", next.front()}};
    if (vhost_.has_consumers(holder_)) return std::nullopt;
    return WayBack{delay, message_.has_died()};
  }

  std::optional<WayBack> way_by_report(const ErrorReport& report) {
    const std::string origin = origin_in(report);
    // Only the name of its queue tells a skipped message from one that a shovel has brought back.
    if (origin.empty() && !report.exchange && !is_named_for_failures(holder_)) return std::nullopt;
    return WayBack{{origin, std::string(report.reason), report.time,
                    std::string(report.exchange.value_or("")),
                    report.exchange ? std::string(report.routing_key) : origin}};
  }

  std::string origin_in(const ErrorReport& report) {
    for (const std::string& name : report.origins) {
      if (vhost_.settings_of(name)) return name;
    }
    if (!report.origins.empty()) return report.origins.front();
    if (!report.exchange) return "";
    return origin_among(vhost_.route(*report.exchange, report.routing_key, message_));
  }

  // Only one of the queues that got the message has failed, so a guess could run it twice.
  std::string origin_among(std::vector<std::string> queues) const {
    const auto has = [&queues](std::string_view name) {
      return std::ranges::count(queues, name) != 0;
    };
    if (queues.size() > 1 && is_named_for_failures(holder_)) std::erase(queues, holder_);
    if (has(holder_)) return std::string(holder_);
    if (queues.size() == 1) return queues.front();
    const LastDeath* rejection = first_death(is_rejection);
    if (rejection && (queues.empty() || has(rejection->queue))) return rejection->queue;
    const std::string_view stem = holder_.substr(0, holder_.find_last_of("._-"));
    return std::string(has(stem) ? stem : "");
  }

  std::vector<std::string> queues_after(std::string_view queue, std::string_view key) {
    const QueueSettings* settings = vhost_.settings_of(queue);
    if (!settings || !settings->dead_letter_exchange) return {};
    if (settings->dead_letter_routing_key) key = *settings->dead_letter_routing_key;
    return vhost_.route(*settings->dead_letter_exchange, key, message_);
  }

  bool awaits_retry(const std::string& origin) {
    if (!settings_ || (!settings_->message_ttl && !properties_.expiration)) return false;
    const std::vector<std::string> next = queues_after(holder_, message_.routing_key());
    return is_named_for_waiting(holder_) ? !next.empty() : std::ranges::count(next, origin) != 0;
  }

  const Message& message_;
  const std::string_view holder_;
  Surroundings& vhost_;
  const QueueSettings* const settings_ = vhost_.settings_of(holder_);
  const amqp::PropertyList properties_ = property_list_of(message_);
  const std::string_view headers_ = properties_.headers.value_or("");
  const std::vector<LastDeath> deaths_ = amqp::find_encoded(headers_, "x-death").empty()
                                             ? std::vector<LastDeath>()
                                             : all_deaths(message_);
};

}  // namespace

std::uint64_t Failure::group() const {
  const LastDeath& death = way.death;
  return std::hash<std::string>()(fmt::format("{} {} {} {}{}{}", framework, death.queue.size(),
                                              death.reason.size(), death.queue, death.reason,
                                              cause));
}

std::optional<Failure> failure_of(const Message& message, std::string_view holder,
                                  Surroundings& vhost) {
  return Diagnosis(message, holder, vhost).failure();
}

}  // namespace coney::management::inbox
