#pragma once
// Turns repeated inspections into incidents, and knows which alerts are due. Its limits keep it
// below about 20 MB. Pure.

#include <functional>
#include <set>

#include "mgmt-ui/features/alerts/target.h"

namespace coney::management::alerts {

struct Alert {
  Incident incident;
  Stage stage{};  // What the target is told.
};
using Alerts = std::vector<Alert>;

// One answer of /api/coney/findings, and how far it can be trusted.
struct Observation {
  Row answer{};
  std::int64_t wall_time = 0;
  std::uint64_t steady_time = 0;
  // A minority may be cut off from a majority that reports too. It therefore ends no incident, and
  // begins only those about nodes and the cluster.
  bool has_majority = true;
  // The node has only just started, so its rules may not have found again what was found before.
  bool is_fresh = false;
  // Tells whether the object of an incident cannot be examined now, because its node is down.
  std::function<bool(const Incident&)> is_hidden = [](const Incident&) { return false; };
};

class IncidentsCore {
 public:
  // Milliseconds for which a finding must be gone, in complete and in incomplete inspections.
  static constexpr std::uint64_t kQuietTime = 15'000, kBlindTime = 300'000;
  // Milliseconds after its end for which an incident's alerts are retried.
  static constexpr std::uint64_t kRetryTime = 86'400'000;
  // Findings about nodes and the cluster are exempt from the first limit.
  static constexpr std::size_t kMostOpen = 2000, kMostEnded = 2000;
  // So many of the newest records have all open incidents.
  static constexpr std::uint64_t kRecordsToLoad = 10'000;

  // `id_prefix` must differ from that of every other core, past or present.
  explicit IncidentsCore(std::string id_prefix) : id_prefix_(std::move(id_prefix)) {}

  // Takes in stored records, which may be outdated or come from another node.
  void load(const std::vector<Incident>& records, std::int64_t wall_time);
  void observe(const Observation& seen, const std::vector<Target>& targets);
  // Returns the incidents that have to be stored, because they have changed or their last record
  // is getting old.
  std::vector<Incident> take_records();

  // The oldest incident comes first.
  Alerts due_for(const std::string& target, std::size_t most) const;
  std::size_t count_due(const std::string& target) const;
  // The open incidents that the target has been told of, unless they are muted.
  Alerts firing_at(const std::string& target) const;
  void mark_sent(const std::string& target, const Alerts& alerts);

  // The pointers are valid until the next call that changes the core. The oldest comes first.
  std::vector<const Incident*> open() const;
  // How many findings of the last observation have no incident because of kMostOpen.
  std::size_t left_out() const { return left_out_; }

 private:
  struct Absence {
    std::int64_t wall_time = 0;
    std::uint64_t steady_time = 0;
  };
  struct Entry {
    Incident incident;
    std::optional<Absence> absence{};
    bool was_seen = false, is_muted = false, is_changed = false;
    std::uint64_t recorded_at = 0, record_number = 0;
  };

  void begin(Row finding, const Observation& seen, const std::vector<Target>& targets);
  static void confirm(Entry& entry, Row finding, const std::vector<Target>& targets);
  static void miss(Entry& entry, const Observation& seen);
  void forget_the_past(std::int64_t wall_time);
  void forget_deleted_targets(const std::vector<Target>& targets);

  const std::string id_prefix_;
  std::map<std::pair<std::int64_t, std::string>, Entry> entries_;  // By start and id.
  std::uint64_t last_id_ = 0, records_ = 0, now_ = 0;
  std::size_t left_out_ = 0;
};

}  // namespace coney::management::alerts
