#pragma once
// The rules that RaftGroup adds to libraft. Each rule is needed: coney-sim finds a fault when it is
// disabled. The broker never disables a rule.

#include <bitset>
#include <cstddef>
#include <cstdint>

namespace coney {

enum class RaftRule : std::uint8_t {
  kVersion,      // R1 Messages carry their version, or answers to pre-votes count as votes.
  kNothing,      // R2 A new leader submits a no-op at once, and changes members only after it.
  kPreVoteTerm,  // R3 A refused pre-vote is answered with the higher of both terms.
  kClip,         // R4 Received entries that the local snapshot covers are dropped.
  kSplit,        // R5 A membership change is the first entry of the batch that the engine is given.
  kAskedVotes,   // R6 A member votes when asked, as its log may not say yet that it is a voter.
  kPersisted,    // R7 Entries that were truncated meanwhile are not reported as persisted.
  kVoteFirst,    // R7 Term and vote are synced before a message is sent.
  kInstall,      // R8 A snapshot is sent with its members and its data.
  kNewTerm,      // R10 The only voter of a group begins a new term when it starts.
  kLease,        // R11 A leader holds a lease for as long as no other can have been elected.
  kPromise,      // R12 A member votes as if it had its pending snapshot, even after a restart.
};
inline constexpr std::size_t kRaftRules = 12;

class RaftRules {
 public:
  bool keeps(RaftRule rule) const { return !broken_[static_cast<std::size_t>(rule)]; }
  void leave_out(RaftRule rule) { broken_.set(static_cast<std::size_t>(rule)); }

 private:
  std::bitset<kRaftRules> broken_;
};

}  // namespace coney
