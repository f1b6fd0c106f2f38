#pragma once
// The operations in the Raft log of a replicated queue. The leader decides them, and they take
// effect when they are committed. The leader assigns positions, a position never identifies two
// messages, and a message leaves only once. An operation can therefore be applied again, even to a
// newer state.
//
// A Raft entry holds the operations of one turn. Each operation consists of a byte for its kind,
// the length of the rest, and its numbers as varints. A reader skips kinds that it does not know.
// Pure; views live as long as the entry's payload.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "persistence/encoding.h"
#include "persistence/groups/group_records.h"
#include "persistence/message_facts.h"
#include "persistence/stored_ids.h"

namespace coney {

// Numbers the requests that a node sends to one queue, starting at 1.
using Sequence = std::uint64_t;

// Identifies the proxy of a queue on one incarnation of a node.
struct ProxyId {
  NodeNumber node{};
  std::uint64_t incarnation = 0;  // Random, so that neither a clock nor a disk can repeat it.
  friend auto operator<=>(const ProxyId&, const ProxyId&) = default;
};

// Identifies a publish, so that it is stored only once and always answered.
struct PublishOrigin {
  ProxyId proxy;
  Sequence sequence = 0;
  Sequence answered = 0;  // The proxy has the answers up to this sequence number.
};

struct PublishOperation {
  QueuePosition position = 0;  // The highest byte is the level.
  PublishOrigin origin;
  MessageFacts facts;  // Times are absolute, by the leader's clock.
  std::string_view prefix, data;

  // REQUIRES: the operation comes from an OperationReader, so that both parts are adjacent.
  std::string_view stored() const { return {prefix.data(), prefix.size() + data.size()}; }
};
// A publish was refused.
struct RefuseOperation {
  PublishOrigin origin;
};
// These messages were acknowledged, rejected, expired or dropped.
struct SettleOperation {
  QueuePosition first = 0;
  std::uint64_t count = 1;
};
// These messages were requeued.
struct ReturnOperation {
  QueuePosition first = 0;
  std::uint64_t count = 1;
  DeliveryCounts counts;
  std::uint64_t ready_at = 0;  // Milliseconds since 1970; 0 means at once.
};
// In one level, only the positions in `live` still exist below `next`.
struct StateOperation {
  QueuePosition next = 0;
  std::vector<PositionRange> live;
};
// The leader of this term delivers only the messages before these positions, one for each level,
// and no messages of other levels.
struct HorizonOperation {
  RaftTerm term = 0;
  std::vector<QueuePosition> ends;
};
// A stream's retention has deleted the messages before `first`. Each replica decides that by
// itself, so the operation is in snapshots and local records, and never in a Raft entry.
struct RetentionOperation {
  QueuePosition first = 0;
};
// These are all annotations that consumers have added to a message. They replace earlier ones.
struct AnnotateOperation {
  QueuePosition position = 0;
  std::string_view annotations;  // Opaque to this library.
};
// A publish is confirmed and not stored, because the queue has its message already.
struct AcceptOperation {
  PublishOrigin origin;
};
enum class Tracked : std::uint8_t { kOffset, kPublishingId, kTurn };
// Changes a number that a stream keeps under a name; see stream_tracking.h.
struct TrackOperation {
  Tracked kind{};
  std::string_view name;
  std::optional<std::uint64_t> value{};  // Without one, the name is forgotten.
  // The operation counts only if the name has at least this value. A stream without replicas needs
  // that, because its log may lose one record and keep the next.
  std::optional<std::uint64_t> follows{};
};
// The queue is to be deleted. No leader serves it again, and each asks for its deletion.
struct CloseOperation {};
using QueueOperation =
    std::variant<PublishOperation, RefuseOperation, SettleOperation, ReturnOperation,
                 StateOperation, HorizonOperation, RetentionOperation, AnnotateOperation,
                 AcceptOperation, TrackOperation, CloseOperation>;

class OperationWriter {
 public:
  void add(const QueueOperation& operation);
  bool empty() const { return bytes_.empty(); }
  // Returns all added operations, and empties the writer.
  Payload take();

 private:
  std::string bytes_;
  std::size_t usual_ = 0;  // The size of the last large entry.
};

class OperationReader {
 public:
  explicit OperationReader(std::string_view payload) : cursor_(payload) {}
  // The result is valid until the next call. Returns null at the end, or if the bytes are
  // malformed, in which case ok() is false.
  const QueueOperation* next();
  bool ok() const { return cursor_.ok(); }

 private:
  encoding::Cursor cursor_;
  QueueOperation last_;
};

}  // namespace coney
