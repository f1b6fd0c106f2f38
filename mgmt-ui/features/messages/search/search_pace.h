#pragma once
// The budget that all searches of a node share, so that they leave the shards, the disks and the
// links to the traffic. Used by the management's thread.

#include <chrono>
#include <memory>

#include "mgmt-ui/features/messages/browse/browser.h"

namespace coney::management {

class SearchPace : public Component {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr long kMostRequests = 16;

  // A request holds its ticket while it runs. The ticket is null if too many requests run.
  using Ticket = std::shared_ptr<const void>;
  Ticket admit() const { return tickets_.use_count() > kMostRequests ? nullptr : tickets_; }

  // Charges a slice that has been read, and returns how long its search has to pause.
  std::chrono::milliseconds charge(const BrowseOutcome& slice, Clock::time_point now);

 private:
  const Ticket tickets_ = std::make_shared<char>();
  Clock::time_point paid_until_{};
};

}  // namespace coney::management
