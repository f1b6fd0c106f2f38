#pragma once
// This node's part in reporting findings. It follows the choice of the reporter, and does the
// reporter's work while it is chosen. Used by the management's thread.

#include "mgmt-ui/features/alerts/reporter_term.h"

namespace coney::management::alerts {

class Reporter final : public Component {
 public:
  Reporter(Services& services, const Catalog& catalog, Mailbox& mailbox);

  void tick() override;

  std::optional<NodeNumber> other_reporter() const { return choice_.other_reporter(); }
  // Is null unless this node is the reporter and has inspected the cluster.
  const ReporterTerm* term() const { return term_ && term_->is_ready() ? term_.get() : nullptr; }
  // The answer of /api/coney/findings/reporter.
  boost::json::object state(bool with_incidents) const;
  // Sends an alert of the kind "test" from this node, without retries.
  void test(const Target& target, const std::string& user, ThenPosted then);

 private:
  ReporterChoice choice_;
  WebhookClient webhooks_;
  const ReporterTerm::Parts parts_;
  std::shared_ptr<ReporterTerm> term_;
  std::uint64_t ticks_chosen_ = 0, ticked_at_;
  bool had_majority_ = true;
};

// Gets Reporter::state() from the reporter, wherever it is. The row is valid during the call, and
// is missing if the reporter does not answer.
void ask_reporter(Services& services, bool with_incidents, const std::function<void(Row)>& then);

}  // namespace coney::management::alerts
