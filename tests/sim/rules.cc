#include "tests/sim/rules.h"

#include <algorithm>

namespace coney::sim {
namespace {

template <RaftRule kRule>
void without(TrialOptions& options) {
  options.raft.leave_out(kRule);
}

constexpr Rule kRules[] = {
    {"R1", "messages carry their version", without<RaftRule::kVersion>},
    {"R2", "a new leader submits an entry at once, and changes members only after it",
     without<RaftRule::kNothing>},
    {"R3", "a refused pre-vote is answered with the higher of both terms",
     without<RaftRule::kPreVoteTerm>},
    {"R4", "entries that the own snapshot covers are taken off what comes",
     without<RaftRule::kClip>},
    {"R5", "a change of members is the first entry that the engine is given at once",
     without<RaftRule::kSplit>},
    {"R6", "who is asked votes, also when its log does not say yet that it does",
     without<RaftRule::kAskedVotes>},
    {"R7", "entries that were cut off are not reported as persisted",
     without<RaftRule::kPersisted>},
    {"R7-vote", "term and vote are synced before a message leaves", without<RaftRule::kVoteFirst>},
    {"R7-ids", "a member that lost its disk comes back under a new id",
     [](TrialOptions& options) { options.reuse_ids = true; }},
    {"R8", "a snapshot is sent with its members and its state", without<RaftRule::kInstall>},
    {"R10", "who votes alone begins a new term when it starts", without<RaftRule::kNewTerm>},
    {"R11", "a leader is sure of it for as long as no other can have been elected",
     without<RaftRule::kLease>},
    {"R12", "who gets a whole state votes as if it had it", without<RaftRule::kPromise>},
};

}  // namespace

std::span<const Rule> rules() {
  return kRules;
}

const Rule* find_rule(std::string_view name) {
  const auto found = std::ranges::find(kRules, name, &Rule::name);
  return found == std::end(kRules) ? nullptr : found;
}

}  // namespace coney::sim
