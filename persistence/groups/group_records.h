#pragma once
// The records that a member of a Raft group writes to its log. They are plain values, which
// persistence/log/log_batch.h encodes.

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

using RaftTerm = std::uint64_t;   // Starts at 1.
using RaftIndex = std::uint64_t;  // The first entry has index 1.

struct Member {
  MemberId id{};
  bool votes = false;  // A non-voter only receives the log.
  friend bool operator==(const Member&, const Member&) = default;
};
using Members = std::vector<Member>;

struct RaftEntry {
  // kCopied is not a Raft entry. It holds messages that a replica copies from another while it
  // installs a snapshot; the snapshot, which describes them, is logged afterwards. A kCopied record
  // without a payload is the replica's GroupPromise, which is logged first.
  enum class Kind : std::uint8_t { kOperations = 1, kNothing, kMembers, kCopied };

  RaftTerm term = 0;
  Kind kind = Kind::kNothing;
  Payload payload;  // kMembers: encode_members(), kNothing: null
};

Payload encode_members(const Members& members);
// Returns nullopt if the bytes are malformed.
std::optional<Members> decode_members(std::string_view bytes);

// The membership and the state of a group as of one entry.
struct RaftSnapshot {
  RaftIndex index = 0;  // 0 if the replica has no snapshot yet.
  RaftTerm term = 0;
  RaftIndex members_index = 0;
  Members members;
  Payload state;  // As of `index` or newer; later entries may safely be applied to it again.
};

struct VoteRecord {
  RaftTerm term = 0;
  MemberId vote{};
};
// Replaces an earlier record with the same index and another term, and all entries after that
// record. With the same term it is the same entry, repeated by a checkpoint.
struct EntryRecord {
  RaftIndex index = 0;
  RaftIndex commit = 0;  // The highest index that was known to be committed.
  RaftEntry entry;
};
// Replaces the entries up to its index. Later entries stay if the log had an entry with the
// snapshot's index and term.
struct SnapshotRecord {
  RaftSnapshot snapshot;
};
using GroupRecord = std::variant<VoteRecord, EntryRecord, SnapshotRecord>;

}  // namespace coney
