#include <fmt/format.h>

#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "mgmt-ui/features/findings/of_queues.h"

namespace coney::management::findings {
namespace {

Finding of_dead_letters(const QueueMemory& memory) {
  const QueueRecord& queue = *memory.record;
  const auto waiting = static_cast<double>(memory.last.ready + memory.last.unacknowledged);
  return {
      .kind = "dead_letters",
      .weight = 580,
      .title = "Failed messages are waiting in " + label_of(queue),
      .reason = amount_is(waiting, "dead letter") + " waiting, and no consumer reads the queue.",
      .fix =
          "Inspect the messages in the inbox of failed messages. When the cause is fixed, "
          "replay them with Send back.",
      .page = {"failed", queue.vhost, queue.name},
      .shared_title = "Failed messages are waiting in {} queues"};
}

double limit_of(const QueueMemory& memory, std::optional<std::uint64_t> Threshold::* field) {
  assert(memory.limit(field));
  return static_cast<double>(memory.limit(field).value_or(0));
}

Finding of_length(const QueueMemory& memory) {
  return {.kind = "queue_too_long",
          .weight = 565,
          .title = label_of(*memory.record) + " is longer than its threshold",
          .reason =
              fmt::format("{} ready. The threshold {} allows {}.",
                          amount_is(static_cast<double>(memory.last.ready), "message"),
                          memory.threshold->name, count(limit_of(memory, &Threshold::max_length))),
          .fix = "Add consumers, or find out why more messages arrive than usual.",
          .shared_title = "{} queues are longer than their thresholds"};
}

Finding of_age(const QueueMemory& memory) {
  return {.kind = "message_too_old",
          .weight = 570,
          .title = "Messages wait too long in " + label_of(*memory.record),
          .reason = fmt::format(
              "The oldest ready message has waited {}. The threshold {} allows {}.",
              duration(static_cast<double>(memory.oldest_age())), memory.threshold->name,
              duration(1000 * limit_of(memory, &Threshold::max_age))),
          .fix = "Check that the consumers are running, and add more if they are busy.",
          .shared_title = "Messages wait too long in {} queues"};
}

Finding of_missing_consumers(const QueueMemory& memory) {
  return {.kind = "too_few_consumers",
          .weight = 610,
          .title = label_of(*memory.record) + " has too few consumers",
          .reason = fmt::format("The queue has {}. The threshold {} asks for {}.",
                                plural(static_cast<double>(memory.last.consumers), "consumer"),
                                memory.threshold->name,
                                count(limit_of(memory, &Threshold::min_consumers))),
          .fix = "Start the missing consumers, or find out why they cannot connect.",
          .shared_title = "{} queues have too few consumers"};
}

}  // namespace

std::string label_of(const QueueRecord& queue) {
  return queue.name + " (" + queue.vhost + ")";
}

Finding about_queue(const QueueRecord& queue, Finding finding) {
  finding.vhost = queue.vhost;
  finding.name = queue.name;
  if (finding.page.empty()) finding.page = {"queues", queue.vhost, queue.name};
  return finding;
}

// An application that consumes its dead letters gets the usual time to reconnect.
bool has_waiting_dead_letters(const QueueMemory& memory, const TrendView& trend) {
  if (!memory.unattended.has_begun() || is_mqtt_subscription(*memory.record)) return false;
  const bool had_consumers = memory.had_consumers || trend.had_consumers;
  if (memory.role == QueueRole::kDeadLetters) return memory.unattended.is_due() || !had_consumers;
  return memory.role == QueueRole::kDeadLettersUnlessConsumed && memory.unattended.is_due() &&
         !had_consumers;
}

bool exceeds_threshold(const QueueMemory& memory) {
  return memory.too_long.is_due() || memory.too_old.is_due() || memory.too_few_consumers.is_due();
}

void check_waiting_messages(const QueueMemory& memory, const TrendView& trend, Findings& found) {
  const auto add = [&](Finding finding) {
    found.push_back(about_queue(*memory.record, std::move(finding)));
  };
  if (has_waiting_dead_letters(memory, trend)) add(of_dead_letters(memory));
  if (memory.too_long.is_due()) add(of_length(memory));
  if (memory.too_old.is_due()) add(of_age(memory));
  if (memory.too_few_consumers.is_due()) add(of_missing_consumers(memory));
}

Finding of_down_queue(const QueueRecord& queue, std::string_view node) {
  return about_queue(queue, {.kind = "queue_down",
                             .weight = 800,
                             .title = "Queue " + label_of(queue) + " is down",
                             .reason = "The messages in the queue are unavailable.",
                             .fix = fmt::format("Start the node {}, which hosts the queue.", node),
                             .shared_title = "{} queues are down"});
}

Finding of_unlisted_queues(std::size_t queues) {
  return {.kind = "more_queues",
          .weight = 555,
          .title = "More queues need attention than can be listed",
          .reason = amount_is(static_cast<double>(queues), "more queue") +
                    " beyond a threshold or holding dead letters.",
          .fix = "Deal with the listed queues, or correct a threshold that matches too many.",
          .page = {"queues"}};
}

}  // namespace coney::management::findings
