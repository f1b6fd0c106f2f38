#pragma once
// Decides which unroutable messages need attention: those whose routing key still matches no queue
// after a grace, in which a subscriber may start or reconnect. A node that starts takes over what
// another node suspects. Used by the management's thread.

#include "mgmt-ui/features/findings/outages.h"
#include "mgmt-ui/views/health/client_views.h"
#include "mgmt-ui/views/stats/unroutable_table.h"

namespace coney::management::findings {

class UnroutableWatch final : public Component {
 public:
  // All arguments outlive the object.
  UnroutableWatch(Services& services, const Catalog& catalog, const Outages& outages)
      : services_(services), catalog_(catalog), outages_(outages) {}

  void tick() override;
  // The suspected rows include those that are within their grace.
  const UnroutableTable& suspected() const { return suspected_; }
  const UnroutableTable& reported() const { return reported_; }

 private:
  void ask_for_earlier_rows();
  void inherit(const UnroutableView& row);
  bool is_unbound(const UnroutableTable::Row& row, Millisecond& bound_at);
  void time_exchanges();

  Services& services_;
  const Catalog& catalog_;
  const Outages& outages_;
  UnroutableTable inherited_, suspected_, reported_;
  std::map<UnroutableTable::Key, Millisecond> bound_at_;  // When a key last matched a queue.
  std::map<std::pair<std::string, std::string>, Lasting> exchanges_;
  bool has_inherited_ = false;
};

}  // namespace coney::management::findings
