#pragma once
// What a member of a Raft group has its log remember. Plain values; persistence/log/log_batch.h
// writes them.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "persistence/groups/payload.h"
#include "persistence/stored_ids.h"

namespace coney {

using RaftTerm = std::uint64_t;   // from 1
using RaftIndex = std::uint64_t;  // of an entry, from 1

struct Member {
  MemberId id{};
  bool votes = false;  // the others only have a copy
  friend bool operator==(const Member&, const Member&) = default;
};
using Members = std::vector<Member>;

struct RaftEntry {
  // Copied: no entry, but messages that a member gets from another because it lacks what came
  // before. What is said of them follows with the state that it then begins with. Without a payload
  // it is the member's GroupPromise, which comes first.
  enum class Kind : std::uint8_t { kOperations = 1, kNothing, kMembers, kCopied };

  RaftTerm term = 0;
  Kind kind = Kind::kNothing;
  Payload payload;  // kMembers: encode_members(), kNothing: null
};

Payload encode_members(const Members& members);
// Nothing when these are no members.
std::optional<Members> decode_members(std::string_view bytes);

// All up to an entry: the members that were in force, and what the group had come to.
struct RaftSnapshot {
  RaftIndex index = 0;  // 0: of a member that has never had anything
  RaftTerm term = 0;
  RaftIndex members_index = 0;
  Members members;
  Payload state;  // of `index` or newer: what follows may be applied to it again
};

struct VoteRecord {
  RaftTerm term = 0;
  MemberId vote{};
};
// Replaces an earlier one of the same index, and all behind that, when it is of another term. Of
// the same term it is the same entry, said again.
struct EntryRecord {
  RaftIndex index = 0;
  RaftIndex commit = 0;  // the highest that was known to be committed
  RaftEntry entry;
};
// Replaces the entries up to its index. Those behind it stay when the log had this very entry.
struct StateRecord {
  RaftSnapshot snapshot;
};
using GroupRecord = std::variant<VoteRecord, EntryRecord, StateRecord>;

}  // namespace coney
