#include "broker/queue/replicated/replica_survey.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {

std::optional<ReplicaReports> ReplicaSurvey::begin(const ReplicaReport& own) {
  assert(std::ranges::count(own.cluster, links_.member()) == 1);
  first_.clear();
  ask_all(own);
  if (own.cluster.size() > 1) return std::nullopt;
  return std::exchange(current_, {});
}

void ReplicaSurvey::ask_all(const ReplicaReport& own) {
  const MemberId self = links_.member();
  current_ = {{self, own}};
  const SurveyMessage question{self, ++round_, false, own};
  for (const MemberId member : own.cluster) {
    if (member != self) links_.send(node_of(member), queue_, question);
  }
}

bool ReplicaSurvey::has_changed(MemberId member, const ReplicaReport& report) const {
  const ReplicaReports& earliest = first_.empty() ? current_ : first_;
  const auto known = earliest.find(member);
  return known != earliest.end() && known->second != report;
}

// A question carries a report too. A node whose state has changed after its last answer thus ends
// this survey before it can finish its own, and two nodes never both take over.
std::optional<ReplicaReports> ReplicaSurvey::receive(const SurveyMessage& message,
                                                     const ReplicaReport& own) {
  const MemberId self = links_.member();
  if (has_changed(self, own) || has_changed(message.from, message.report)) current_.clear();
  if (message.report.cluster != own.cluster || std::ranges::count(own.cluster, message.from) == 0)
    return std::nullopt;
  if (!message.is_answer) {
    links_.send(node_of(message.from), queue_, SurveyMessage{self, message.round, true, own});
    return std::nullopt;
  }
  if (current_.empty() || message.round != round_) return std::nullopt;
  current_.emplace(message.from, message.report);
  if (current_.size() < own.cluster.size()) return std::nullopt;
  if (first_.empty()) {
    first_.swap(current_);
    ask_all(own);
    return std::nullopt;
  }
  first_.clear();
  return std::exchange(current_, {});
}

}  // namespace coney
