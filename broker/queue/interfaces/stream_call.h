#pragma once
// What the stream protocol and the management ask of a stream, and the answer. These calls may go
// to a stream only, and only while all nodes have link_version::kStreams. Plain values.
//
// A reader asks for one batch after the other, and keeps its own place. So any replica can answer,
// and nothing has to move when a replica or the leader changes.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/ids.h"
#include "broker/model/arguments/stream_reading.h"
#include "broker/model/message/stream_message.h"
#include "persistence/groups/stream_tracking.h"

namespace coney {

// Gives `entries`, `next` and the extent. The replica on the caller's node answers if it keeps up,
// and otherwise the leader. The answer waits for the first entry, but at most for kLongestWait.
struct ReadEntries {
  static constexpr std::uint64_t kLongestWait = 10'000;  // Milliseconds.

  QueuePosition from = 0;  // A run that holds this offset is given whole.
  StreamFilter filter{};
  std::uint32_t most_bytes = 1;  // The answer ends with the entry that makes it this large.
};
// Gives `next`, `time` and the extent, as the leader knows them. `next` is the first offset of the
// message or run at which a reader would begin, or the end of the stream if there is none yet.
struct FindStart {
  StreamStart start;
};
// Gives `value`, which is at least as new as all that was confirmed or stored before the call.
struct QueryTracked {
  Tracked kind{};
  std::string name;
};
// From now on the stream takes this publisher's runs only if they carry this claim, which is random
// and not 0. A claim ends with its leader. It needs link_version::kEpochs, and is answered like
// QueryTracked.
struct ClaimName {
  std::string name;
  std::uint64_t claim = 0;
};
// Is answered when the change is as safe as a confirmed message. `value` is the offset before it.
struct StoreOffset {
  // A client gets no answer, and may have a successor by the time a delayed call arrives. See
  // LateOffsets.
  enum class Urgency : std::uint8_t { kAwaited, kPrompt, kDelayed };
  static constexpr std::chrono::seconds kDelayedAfter{1};

  std::string name;                       // At most StreamTracking::kLongestName bytes.
  std::optional<std::uint64_t> offset{};  // Without one, the name is forgotten.
  Urgency urgency = Urgency::kAwaited;
  std::uint64_t came_at = 0;             // By the wall clock of the client's node. 0 is unknown.
  std::optional<std::uint64_t> known{};  // What the connection has last stored or queried.

  void note_delay() {
    if (urgency == Urgency::kPrompt) urgency = Urgency::kDelayed;
  }
};
// Gives `offsets`, `publishers`, `members` and the extent.
struct InspectStream {};
// The group stops waiting for members that have been told to hand over. `value` is the number of
// its members.
struct ActivateGroup {
  std::string name;
};
// For a moment no member is given the turn, because all are about to be cancelled. It needs
// link_version::kTransfers.
struct PauseGroups {};

// Gives `leader`, `replicas` and `is_read_here` at once, as this node sees them, or kNoLeader.
struct LocateStream {};

// Adds what another broker's stream has at the offsets [from, next). It needs
// link_version::kTransfers, and may be repeated. `value` is the offset up to which the copy is
// complete, which is `next` unless the part does not fit there. The status is kInUse while another
// part is being stored, and kNotEmpty if the stream has its own messages at these offsets.
struct CopyEntries {
  QueuePosition from = 0, next = 0;
  std::vector<StreamMessage> entries{};  // Ascending runs.
  std::vector<TrackedValue> offsets{}, publishers{};
};

struct StreamCall {
  std::variant<ReadEntries, FindStart, QueryTracked, StoreOffset, InspectStream, ActivateGroup,
               LocateStream, CopyEntries, PauseGroups, ClaimName>
      what;
};

// The committed messages of a replica stand in [begin, end).
struct StreamExtent {
  QueuePosition begin = 0, end = 0;
  // The first offset of the last message or run. After a restart it may be a later offset of that
  // run; FindStart knows it exactly.
  QueuePosition last_run = 0;
};

// A subscription with a single active consumer.
struct GroupMember {
  std::string group;
  // On the leader's answer from a replicated stream, the shard has the number of the client's node.
  ConsumerKey client;
  std::optional<std::uint32_t> partition{};
  bool is_active = false;
  bool is_silent = false;  // It has left a hand-over unanswered, and is passed over.
};

struct StreamAnswer {
  StreamExtent extent{};
  std::vector<StreamMessage> entries{};  // Ascending. A filter or a loss leaves gaps.
  QueuePosition next = 0;                // Where reading goes on.
  std::uint64_t time = 0;                // The arrival of the message at `next`; 0 is none.
  std::optional<std::uint64_t> value{};
  std::vector<TrackedValue> offsets{}, publishers{};
  std::vector<GroupMember> members{};  // By group, and in the order of joining.
  // 0 if the stream is not replicated: the shard of its QueueId then tells its node.
  NodeNumber leader{};
  std::vector<NodeNumber> replicas{};  // The followers that can be reached and keep up.
  bool is_read_here = false;           // A replica on this node answers ReadEntries.
};

}  // namespace coney
