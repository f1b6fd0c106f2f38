#pragma once
// Rebuilds the chunks that a replica cannot read from the messages of the other replicas. A
// position never identifies two messages, so any replica can supply them. Used on the queue's
// shard.

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/replicated/group_links.h"
#include "broker/replication/raft_group.h"

namespace coney {

// How messages leave a replica: by Raft entries that all replicas apply, or, in a stream, by each
// replica's own retention.
enum class MessageRemoval : std::uint8_t { kByEntries, kByRetention };

class ChunkRepairs {
 public:
  struct Outcome {
    std::shared_ptr<const Chunk> chunk;  // Null if no message has arrived.
    bool is_whole = false;               // The chunk lacks only messages that have left the queue.
    bool is_in_run = false;  // There is no chunk, because a run that ends later has the positions.
  };
  using Then = std::function<void(Outcome)>;

  // `links` may be null if begin() is never called.
  ChunkRepairs(GroupLinks* links, StoredQueueId queue) : links_(links), queue_(queue) {}

  // Asks `nodes` for the messages at `positions`, which include their level. If `waits` is set, the
  // repair lasts for as long as a silent node may have the only copy. Otherwise it ends after one
  // attempt. `then` is called later, and at most once.
  void begin(PositionRange positions, bool waits, MessageRemoval removal,
             const std::set<NodeNumber>& nodes, Milliseconds now, Then then);
  // `is_current` says that this replica has applied what was settled before it started.
  void receive(NodeNumber from, const RepairPart& part, bool is_current);
  // When on_time() is due, or UINT64_MAX.
  Milliseconds next_time() const;
  // `nodes` are the other nodes that have replicas by now.
  void on_time(const std::set<NodeNumber>& nodes, Milliseconds now);

  // The answer to `request`, made of a slice that starts at its first position. Returns nullopt if
  // the disk has failed in a way that may pass.
  static std::optional<RepairPart> answer(const RepairRequest& request, const BrowseSlice& slice);

 private:
  // The progress with one other replica.
  struct Source {
    QueuePosition next = 0;
    bool is_whole = true;
  };
  struct Found {
    MessageFacts facts;
    Payload bytes;
  };
  struct Repair {
    PositionRange positions;
    bool waits = false;
    MessageRemoval removal{};
    Then then;
    Milliseconds pause = 0, due_at = 0;
    std::map<NodeNumber, Source> sources{};
    std::map<QueuePosition, Found> messages{};
    std::uint64_t found = 0;  // The number of `positions` that these occupy.
    // The number of `positions` that a run occupies which ends behind them, in another chunk.
    std::uint64_t of_later_run = 0;

    bool has_every_position() const {
      return found + of_later_run > positions.last - positions.first;
    }
    bool is_whole() const;
    bool has_heard_all() const;
  };

  static void set_sources(Repair& repair, const std::set<NodeNumber>& nodes);
  static void take(Repair& repair, const Payload& messages);
  void ask(const Repair& repair, NodeNumber node);
  void finish(std::list<Repair>::iterator at);

  GroupLinks* const links_;
  const StoredQueueId queue_;
  std::list<Repair> repairs_;
};

}  // namespace coney
