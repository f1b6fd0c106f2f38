#pragma once
// Asks every node of the cluster what it has of a queue without a leader. The answers arrive at
// different times, so the survey asks twice. If no report has changed, all of them were true at one
// moment. A node whose replica leads or writes does not answer. Used on the queue's shard.

#include <cstdint>
#include <optional>

#include "broker/queue/replicated/group_links.h"
#include "broker/queue/replicated/takeover.h"

namespace coney {

class ReplicaSurvey {
 public:
  ReplicaSurvey(GroupLinks& links, StoredQueueId queue)
      : links_(links), queue_(queue), round_(links.self().incarnation) {}

  // Both methods take this node's current report, and return all reports if the survey has just
  // ended. A new survey replaces an unfinished one.
  std::optional<ReplicaReports> begin(const ReplicaReport& own);
  std::optional<ReplicaReports> receive(const SurveyMessage& message, const ReplicaReport& own);

 private:
  void ask_all(const ReplicaReport& own);
  bool has_changed(MemberId member, const ReplicaReport& report) const;

  GroupLinks& links_;
  const StoredQueueId queue_;
  std::uint64_t round_;
  ReplicaReports first_;    // Is empty until the first round has ended.
  ReplicaReports current_;  // Is empty while there is no survey.
};

}  // namespace coney
