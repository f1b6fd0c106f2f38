#include "broker/queue/replicated/takeover.h"

#include <algorithm>
#include <tuple>

namespace coney {
namespace {

using ReportState = ReplicaReport::State;

bool would_vote(const ReplicaReport& voter, const ReplicaReport& candidate) {
  return voter.votes &&
         std::tie(voter.last_term, voter.last) <= std::tie(candidate.last_term, candidate.last);
}

bool can_be_elected(MemberId id, const ReplicaReports& reports) {
  const ReplicaReport& candidate = reports.at(id);
  const Members& members = candidate.members;
  if (candidate.state != ReportState::kComplete ||
      std::ranges::count(members, Member{id, true}) == 0)
    return false;
  const auto supports = [&](const Member& member) {
    const auto voter = reports.find(member.id);
    return member.votes && voter != reports.end() && would_vote(voter->second, candidate);
  };
  return 2 * std::ranges::count_if(members, supports) >
         std::ranges::count_if(members, &Member::votes);
}

// The newest log contains all entries that the other complete replicas have applied.
auto rank_of(const ReplicaReports::value_type& each) {
  const ReplicaReport& report = each.second;
  return std::tuple(report.state, report.last_term, report.last, report.is_wanted);
}

}  // namespace

std::optional<Takeover> plan_takeover(const ReplicaReports& reports) {
  const auto best = std::ranges::max_element(reports, {}, rank_of);
  if (best == reports.end() || best->second.state == ReportState::kNone) return std::nullopt;
  Takeover takeover{.successor = best->first};
  for (const auto& [id, report] : reports) {
    if (can_be_elected(id, reports)) return std::nullopt;
    if (report.state == ReportState::kPartial && id != best->first)
      takeover.partial_copies.push_back(id);
    takeover.term = std::max({takeover.term, report.term + 1, report.last_term + 1});
    takeover.delivered.insert(takeover.delivered.end(), report.delivered.begin(),
                              report.delivered.end());
  }
  return takeover;
}

}  // namespace coney
