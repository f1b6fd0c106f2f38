#pragma once
// What happened to the messages of a replicated queue, as its members tell each other: decided by
// the leader, true once it is committed. Positions are given by the leader, never name two
// messages, and each message leaves once. So an operation may be applied again, also to a newer
// state.
//
// An entry of the group has the operations of one turn, one behind the other: a byte that says
// which, the length of the rest, its numbers as varints. Who does not know a kind passes over it.
// Pure; views live as long as the entry's payload.

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "persistence/encoding.h"
#include "persistence/groups/group_records.h"
#include "persistence/message_facts.h"
#include "persistence/stored_ids.h"

namespace coney {

// Numbers what a node sends to one queue, from 1, in order.
using Sequence = std::uint64_t;

// What a node's clients see of a queue, from the node's start to its end.
struct ProxyId {
  NodeNumber node{};
  std::uint64_t run = 0;  // grows with each start of the node
  friend auto operator<=>(const ProxyId&, const ProxyId&) = default;
};

// Who published a message, so that it is stored once and answered for certain.
struct PublishOrigin {
  ProxyId front;
  Sequence sequence = 0;
  Sequence answered = 0;  // the front has the answers up to this one
};

struct PublishOperation {
  QueuePosition position = 0;  // with its level in the first byte
  PublishOrigin origin;
  MessageFacts facts;  // times are absolute, and the leader's
  std::string_view prefix, data;
};
// A publish was turned away.
struct RefuseOperation {
  PublishOrigin origin;
};
// Acked, rejected, expired, dropped: gone.
struct SettleOperation {
  QueuePosition first = 0;
  std::uint64_t count = 1;
};
// Given back by who had it.
struct ReturnOperation {
  QueuePosition first = 0;
  std::uint64_t count = 1;
  DeliveryCounts counts;
  std::uint64_t ready_at = 0;  // milliseconds since 1970; 0: at once
};
// Of one level: what lives below `next`, all else is gone.
struct StateOperation {
  QueuePosition next = 0;
  std::vector<PositionRange> live;
};
// The leader of this term delivers only what stands in front of these positions, one for each
// level, and nothing of other levels.
struct HorizonOperation {
  RaftTerm term = 0;
  std::vector<QueuePosition> ends;
};
using QueueOperation = std::variant<PublishOperation, RefuseOperation, SettleOperation,
                                    ReturnOperation, StateOperation, HorizonOperation>;

class OperationWriter {
 public:
  void add(const QueueOperation& operation);
  bool empty() const { return bytes_.empty(); }
  // All that was added; begins anew.
  Payload take();

 private:
  std::string bytes_;
  std::size_t usual_ = 0;  // of the last entry that was large
};

class OperationReader {
 public:
  explicit OperationReader(std::string_view payload) : cursor_(payload) {}
  // Good until the next call. Null at the end, or where the bytes are no operation: then ok() is
  // false.
  const QueueOperation* next();
  bool ok() const { return cursor_.ok(); }

 private:
  encoding::Cursor cursor_;
  QueueOperation last_;
};

}  // namespace coney
