#pragma once
// Decides when one target gets its next request, and with which alerts. Only one request is under
// way at a time, so alerts arrive in order. `now` is steady time in milliseconds. Pure.

#include "mgmt-ui/features/alerts/incidents_core.h"

namespace coney::management::alerts {

class OutboxCore {
 public:
  static constexpr std::uint64_t kLongestPause = 60'000;
  // Alertmanager resolves an alert that is not repeated, by default after five minutes.
  static constexpr std::uint64_t kRepeatTime = 60'000;

  // Unless the result is empty, the caller sends it and then calls finish().
  Alerts take_request(const Target& target, const IncidentsCore& incidents, std::uint64_t now);
  // `error` is empty after a success.
  void finish(const std::string& error, std::uint64_t now);

  const std::string& error() const { return error_; }
  unsigned failures() const { return failures_; }  // In a row.

 private:
  Target target_;
  bool is_sending_ = false;
  std::uint64_t retry_at_ = 0, repeat_at_ = 0;
  unsigned failures_ = 0;
  std::string error_;
};

}  // namespace coney::management::alerts
