#pragma once
// The rules that RaftGroup adds to the library. Each is needed: coney-sim finds the fault when one
// is left out. In a broker none ever is.

#include <bitset>
#include <cstddef>
#include <cstdint>

namespace coney {

enum class RaftRule : std::uint8_t {
  kVersion,      // R1 messages carry their version: else answers to pre-votes count as votes
  kNothing,      // R2 a new leader submits an entry at once, and changes members only after it
  kPreVoteTerm,  // R3 a refused pre-vote is answered with the higher of both terms
  kClip,         // R4 entries that the own snapshot covers are taken off what comes
  kSplit,        // R5 a change of members is the first entry that the engine is given at once
  kAskedVotes,   // R6 who is asked votes: its log may not say yet that it became a voter
  kPersisted,    // R7 entries that were cut off meanwhile are not reported as persisted
  kVoteFirst,    // R7 term and vote are synced before a message leaves
  kInstall,      // R8 a snapshot is sent with its members and its state
  kNewTerm,      // R10 who votes alone begins a new term when it starts
  kLease,        // R11 a leader is sure of it for as long as no other can have been elected
  kPromise,      // R12 who gets a whole state votes as if it had it, also after a restart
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
