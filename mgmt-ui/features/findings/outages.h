#pragma once
// Tells the short absence of a node that restarts from an outage. Used by the management's thread.

#include <map>

#include "mgmt-ui/features/findings/finding.h"
#include "mgmt-ui/features/findings/lasting.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management::findings {

class Outages final : public Component {
 public:
  // A node may be away for so long after an orderly stop or a drain, and after anything else.
  static constexpr Millisecond kPlannedGrace = 45'000, kCrashGrace = 10'000;

  // Both arguments outlive the object.
  Outages(const Services& services, const Catalog& catalog)
      : services_(services), catalog_(catalog) {}

  void tick() override;
  // The node has announced an orderly stop.
  void expect_stop(NodeNumber node);

  // The node has been away for longer than its grace.
  bool is_down(NodeNumber node) const;
  // A node is within its grace or has just returned, so the statistics may lack its part.
  bool are_statistics_partial() const;
  // The additional time that clients and replicas get while a node restarts.
  Millisecond extra_grace() const;
  // Removes the findings about nodes and replicas that have not lasted yet. Returns false if one of
  // them may have begun before the calls began. REQUIRES: `found` has all such findings.
  bool drop_passing(Findings& found);
  // The same for a list that may lack findings. It is not remembered.
  void drop_undue(Findings& found) const;

 private:
  struct Presence {
    Lasting absence;
    bool was_seen = false;
    Millisecond stop_expected_until = 0;
  };
  struct ReplicaTrouble {
    Lasting lasting;
    bool may_be_older = false;
  };

  Millisecond now() const;
  void follow(const NodeRecord& node, Presence& presence);
  bool is_due(const Finding& finding) const;

  const Services& services_;
  const Catalog& catalog_;
  std::map<NodeNumber, Presence> nodes_;
  std::map<std::pair<std::string_view, std::string>, ReplicaTrouble>
      troubles_;  // By kind and name.
  Millisecond partial_until_ = 0, unsettled_until_ = 0, troubles_valid_until_ = 0;
};

}  // namespace coney::management::findings
