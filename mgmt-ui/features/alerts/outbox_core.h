#pragma once
// Decides when one target gets its next request, and with which alerts. Only one request is under
// way at a time, so alerts arrive in order. Alerts that the target has refused are retried one by
// one, behind all others. `now` is steady time in milliseconds. Pure.

#include "mgmt-ui/features/alerts/incidents_core.h"
#include "mgmt-ui/features/alerts/posted.h"

namespace coney::management::alerts {

class OutboxCore {
 public:
  static constexpr std::uint64_t kLongestPause = 60'000;
  // Alertmanager resolves an alert that is not repeated within five minutes.
  static constexpr std::uint64_t kRepeatTime = 60'000;

  // Unless the result is empty, the caller sends it and then calls finish().
  Alerts take_request(const Target& target, const IncidentsCore& incidents, std::uint64_t now);
  void finish(const Posted& posted, std::uint64_t now);

  const std::string& error() const { return error_; }
  unsigned failures() const { return failures_; }  // Since nothing was overdue.

 private:
  struct Refusal {
    unsigned count = 0;
    std::uint64_t retry_at = 0;
  };

  Alerts choose(const IncidentsCore& incidents, std::uint64_t now);

  Target target_;
  std::vector<std::string> sending_;        // The ids of incidents.
  std::map<std::string, Refusal> refused_;  // By the id of the incident.
  std::uint64_t retry_at_ = 0, repeat_at_ = 0;
  unsigned failures_ = 0;
  std::string error_;
};

}  // namespace coney::management::alerts
