#pragma once
// What the rules have to know about the recent past of one queue. Pure; times are those of
// Statistics::now().

#include <array>
#include <memory>
#include <vector>

#include "broker/topology/threshold.h"
#include "mgmt-ui/features/findings/lasting.h"

namespace coney::management::findings {

enum class QueueRole : std::uint8_t {
  kWork,
  kRetry,  // Its messages expire into another queue, unless it has consumers.
  kDeadLetters,
  // It may just as well be the work queue behind a delay.
  kDeadLettersUnlessConsumed,
};

// The statistics of a queue and its consumers at one moment.
struct QueueSample {
  std::uint64_t ready = 0, unacknowledged = 0, consumers = 0;
  std::uint64_t delivered = 0, acknowledged = 0;
  std::array<std::uint64_t, 4> dead_letters{};  // In the order of DeathReason.
  Millisecond oldest_ready_at = 0;              // 0 if it is not known.
  NodeNumber leader{};
  bool has_scheduling_consumer = false;  // See may_hold_scheduled_tasks().
  bool all_are_scheduled = false;        // Those consumers also have room for more.
  // The longest time for which one consumer has held several messages and settled none.
  Millisecond silent_for = 0;
  bool waits_by_rule = false, has_full_index = false;  // See DeliveryReport.
  struct BlockedGroup {
    Millisecond since = 0;
    std::uint64_t messages = 0;
    bool awaits_retry = false;
  };
  std::vector<BlockedGroup> blocked_groups{};  // The longest blocked comes first.
};

struct QueueMemory {
  static constexpr std::uint64_t kBacklog = 1000;  // Ready messages.
  static constexpr double kFast = 10;              // Messages a second.

  // `extra_grace` is that of Outages.
  void observe(const QueueSample& sample, Millisecond now, Millisecond extra_grace);
  // The queue cannot be observed. Its findings stay, and those that are not due begin anew.
  void pause();

  // The limit that a threshold sets for the queue, if any.
  std::optional<std::uint64_t> limit(std::optional<std::uint64_t> Threshold::* field) const {
    return threshold ? (*threshold).*field : std::nullopt;
  }
  Millisecond oldest_age() const;
  // These two are the built-in limits, which a threshold replaces.
  bool is_long() const;
  bool is_late() const;
  // Its consumers left a minute ago, and work is waiting.
  bool is_abandoned() const;
  bool has_silent_consumer() const { return last.silent_for >= longest_ack_pause(); }
  bool is_stuck() const { return stuck.is_due() || has_silent_consumer(); }
  Millisecond longest_ack_pause() const;
  const QueueSample::BlockedGroup* stuck_group() const;  // May be null.
  // Per second, since the consumers last held nothing.
  double ack_rate() const;
  // Per second, since the messages began to die.
  double death_rate(std::size_t reason) const;

  std::shared_ptr<const QueueRecord> record{};
  std::shared_ptr<const Threshold> threshold{};  // May be null.
  QueueRole role = QueueRole::kWork;
  bool retries = false;            // QueueRoles::retries()
  std::uint64_t role_version = 0;  // Of the catalog that these two were derived from.
  bool had_consumers = false;
  QueueSample last{};
  Millisecond observed_at = 0;
  double growth = 0;  // Per second, when the queue last grew fast.

  Lasting unattended{};      // It has messages and no consumers.
  Lasting growing{};         // It grows fast.
  Lasting falling_behind{};  // It has a backlog and grows fast.
  Lasting holding{};         // Messages are unacknowledged.
  Lasting silent{};          // Besides, none is acknowledged.
  Lasting stuck{};           // Besides, other messages wait.
  Lasting dying{};
  Lasting ruled{};    // Its own rule keeps messages from consumers that have room.
  Lasting undated{};  // Its oldest message has no time of arrival, as after a restart.
  Lasting too_long{}, too_old{}, too_few_consumers{};

 private:
  void follow_counters(const QueueSample& before);
  void follow_growth(Millisecond extra_grace);
  void follow_thresholds(Millisecond time_to_connect);

  Millisecond counts_from_ = 0;  // Another leader has other counters, which arrive a little later.
  Millisecond measured_at_ = 0;
  std::uint64_t measured_ready_ = 0, acks_while_holding_ = 0;
  std::array<std::uint64_t, 4> deaths_{};
};

}  // namespace coney::management::findings
