#pragma once
// What may be asked of a queue, and the answer, which may come later.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <variant>

#include "broker/model/arguments/stream_reading.h"
#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/stream_call.h"
#include "broker/replication/settlement.h"

namespace coney {

struct CountCall {};
struct GetCall {
  bool no_ack = false;
  bool even_paused = false;  // the management's
};
struct SubscribeCall {
  // Of a stream the answer says in `messages` where the consumer begins, or that only a look at
  // messages on disk can tell.
  static constexpr std::uint64_t kNotPlaced = UINT64_MAX;

  ConsumerKey key;
  ConsumerOptions options;
  std::unique_ptr<const StreamReading> reading;  // of a stream
  // Set by a proxy, which has its own key for the consumer: the key that the channel uses.
  ConsumerKey client{};
  LinkCredit link{};  // Where a consumer with link credit begins or continues.
};
struct CancelCall {
  ConsumerKey key;
  Outstanding held = Outstanding::kKept;
};
struct PurgeCall {};
// Checks the conditions; when they hold, the caller has the topology delete the queue. That may be
// late or fail. Without a condition, the queue goes on working until it is retired. With one, it
// closes at once, so that the condition still holds, and it sees to its deletion itself.
struct DeleteCall {
  bool if_unused = false;
  bool if_empty = false;
  bool has_condition() const { return if_unused || if_empty; }
};

// Clients get nothing more, or get it again. Not of a stream.
struct PauseCall {
  bool paused = false;
};
// Takes those of these messages out that are ready, in memory or on disk; ascending positions of
// one lane, as a browse has shown them. Nothing becomes of them. Not of a stream.
// The answer waits for the disk. So a call without messages tells when the queue has stored all
// that it has, or gets kNotStored.
struct RemoveCall {
  QueueLevel level = 0;
  std::vector<ReadyMessage> messages;
};
// Until it is let go no ready message leaves but by RemoveCall and PurgeCall: who looks at them,
// copies them elsewhere and removes them then has the only copy. Gets and deliveries wait. A queue
// is held by one at a time, and lets go by itself after kLongest. Not of a stream.
struct HoldCall {
  static constexpr std::uint64_t kLongest = 30'000;  // milliseconds
};
struct LetGoCall {
  std::uint64_t hold = 0;  // QueueAnswer::messages of the HoldCall
};

// How its consumers are, and the replicas of a replicated queue. It does not count as a use.
struct StatusCall {};
// Another node's replica is to lead. kInUse: it cannot now, or is none.
struct TransferCall {
  NodeNumber to{};
};
// Announces that a transaction is about to remove these delivered messages. It is answered once
// their settlements are committed, or with kTakenBack. It is never sent to another node.
struct FlushCall {
  std::vector<QueuePosition> positions;
};

using QueueCall =
    std::variant<CountCall, GetCall, SubscribeCall, CancelCall, PurgeCall, DeleteCall, PauseCall,
                 RemoveCall, HoldCall, LetGoCall, StatusCall, TransferCall, FlushCall, StreamCall>;

// Returns null unless the call is a StreamCall of this kind.
template <typename Kind>
const Kind* stream_call_in(const QueueCall& call) {
  const auto* const of_stream = std::get_if<StreamCall>(&call);
  return of_stream ? std::get_if<Kind>(&of_stream->what) : nullptr;
}

// Settlements do not wait for a queue's leader, and a FlushCall has to stay in front of them.
inline bool waits_for_leader(const QueueCall& call) {
  return !std::holds_alternative<FlushCall>(call) && !stream_call_in<LocateStream>(call);
}

// Milliseconds after which a call to a replicated queue is answered with kNoLeader.
inline std::uint64_t patience_of(const QueueCall& call) {
  if (std::holds_alternative<StatusCall>(call) || stream_call_in<InspectStream>(call)) return 2000;
  const bool needs_no_leader =
      std::holds_alternative<DeleteCall>(call) || std::holds_alternative<CancelCall>(call);
  return needs_no_leader ? 5000 : 55'000;
}
constexpr std::uint64_t kBrowsePatience = 20'000;

enum class QueueStatus : std::uint8_t {
  kOk,
  kGone,          // no such queue (any more)
  kExclusiveUse,  // an exclusive consumer is there, or one was asked for and others are there
  kInUse,         // delete if_unused; hold: it is held already
  kNotEmpty,      // delete if_empty
  kNoLeader,      // A replicated queue or another node has not answered in time.
  kTakenBack,     // The queue has given a message of a FlushCall to another client.
  kNotStored,     // See RemoveCall.
};

// A replica of a queue, as its leader knows it.
struct ReplicaStatus {
  NodeNumber node{};
  bool leads = false;
  bool votes = false;
  std::uint64_t last = 0;  // entry that it is known to have
};
struct GroupStatus {
  std::uint64_t term = 0;
  std::uint64_t last = 0, applied = 0;  // entries
  std::vector<ReplicaStatus> replicas{};
};

struct QueueAnswer {
  QueueStatus status = QueueStatus::kOk;
  // Ready; of purge, remove and delete: how many went; of hold: its number; of subscribe: see
  // there.
  std::uint64_t messages = 0;
  std::uint32_t consumers = 0;
  std::optional<QueueDelivery> delivery;  // get
  // Whoever gets the answer has the topology delete the queue: a DeleteCall has passed, or it was
  // auto-delete and has lost its last consumer.
  bool delete_now = false;
  GroupStatus group{};                           // of StatusCall
  bool wants_more = false;                       // the same: QueueCore::wants_more()
  std::shared_ptr<const StreamAnswer> stream{};  // Is set if a StreamCall has kOk.
};

// The queue has not carried out the call, or nobody knows: it has no leader, its node is down, or
// the link to its node was lost.
inline bool is_unanswered(QueueId queue, const QueueAnswer& answer) {
  const bool is_here = queue.valid() && node_of(queue.shard) == NodeNumber{};
  return answer.status == QueueStatus::kNoLeader ||
         (answer.status == QueueStatus::kGone && !is_here);
}

// Who waits for an answer: a connection, or whoever gave a function, which is called on the queue's
// shard and must not wait there. Neither: nobody does.
struct QueueCaller {
  ConnectionId connection{};
  std::function<void(QueueAnswer)> then{};
  // The answer repeats this, because several channels may be waiting for one queue.
  ChannelNumber channel = 0;
  // The arrival of the client's method, if there is one. It may have waited elsewhere since.
  std::chrono::steady_clock::time_point waits_since{};

  bool is_nobody() const { return !connection.valid() && !then; }
  // The milliseconds that remain of `patience`. A healthy queue still gets time to answer.
  std::uint64_t rest_of(std::uint64_t patience, std::chrono::steady_clock::time_point now) const {
    constexpr std::uint64_t kLeast = 2000;
    if (waits_since == decltype(now){} || now < waits_since || patience <= kLeast) return patience;
    const auto waited =
        static_cast<std::uint64_t>((now - waits_since) / std::chrono::milliseconds(1));
    return patience - std::min(waited, patience - kLeast);
  }
};

struct PublishAnswer {
  bool gone = false;        // the queue is
  std::uint64_t taken = 0;  // The first so many messages are stored.
  // The ascending indexes of later messages that are stored, because the queue had room again.
  std::vector<std::uint64_t> also_taken{};

  // A message without a confirm may still arrive after a disk or a link has failed.
  bool has_taken(std::uint64_t index) const {
    return index < taken || std::ranges::binary_search(also_taken, index);
  }
};

}  // namespace coney
