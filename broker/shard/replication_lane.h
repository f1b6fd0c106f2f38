#pragma once
// What the replicated queues of one shard send to another node. What does not fit into the link's
// window waits here and leaves in pieces. The queues take turns, and so do the entries, the copy
// and the clients of each queue. The other node has to keep the pieces of every unfinished message,
// so only a few large messages are under way at once. Pure.

#include <array>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "broker/base/fifo.h"
#include "broker/base/ids.h"
#include "broker/model/message/parcel.h"
#include "broker/replication/group_message.h"
#include "broker/shard/link_window.h"

namespace coney {

// A part of an encoded GroupMessage. The parts of one message arrive in order.
template <typename Bytes>
struct GroupPiece {
  StoredQueueId queue{};
  std::uint64_t number = 0;  // Identifies the message among those of the sending shard.
  std::uint64_t rest = 0;    // The bytes that follow in later pieces.
  Bytes bytes{};
};

class ReplicationLane {
 public:
  // Returns true if the caller should send the message now. Otherwise the lane keeps the message,
  // or drops it if its sender repeats it anyway. `limit` is for the bytes of Raft's messages,
  // and a sixteenth of it for each class of large messages that are under way.
  bool offer(StoredQueueId queue, const GroupMessage& message, std::size_t limit);
  // Returns nullopt if nothing waits, or if the window is closed.
  std::optional<GroupPiece<Parcel>> next_piece();
  LinkWindow& window() { return window_; }

 private:
  // The messages of a flow keep their order.
  struct Flow {
    enum class Kind : std::uint8_t { kRaft, kClients, kCopy, kRepair };
    StoredQueueId queue{};
    Kind kind = Kind::kRaft;
    QueuePosition repair = 0;
    friend auto operator<=>(const Flow&, const Flow&) = default;
  };
  struct Waiting {
    std::uint64_t number = 0;
    std::size_t size = 0, rest = 0;
    Parcel reversed;
  };
  // The large messages of one class of sizes. A huge message must not hold up the ordinary ones.
  struct SizeClass {
    std::size_t under_way = 0;  // Bytes.
    Fifo<Flow> line;            // The flows whose next message may not begin yet.
  };

  static Flow flow_of(StoredQueueId queue, const GroupMessage& message);
  bool drops(const GroupMessage& message, std::size_t ahead, std::size_t limit) const;
  void hold(const Flow& flow, const GroupMessage& message);
  // Returns null for a small message.
  SizeClass* class_of(const Waiting& message);
  void line_up(const Flow& flow, const Waiting& message);
  void admit(SizeClass& sizes);
  void pass_turn(const Flow& flow, std::list<Waiting>& messages);

  LinkWindow window_;
  std::map<Flow, std::list<Waiting>> waiting_;
  Fifo<Flow> turns_;
  std::size_t turn_left_ = 0;  // The bytes that the first flow may still send.
  std::size_t raft_bytes_ = 0;
  std::array<SizeClass, 2> classes_;
  std::size_t most_under_way_ = 0;
  std::uint64_t last_number_ = 0;
};

// Joins the pieces that the shards of one node send.
class GroupPieces {
 public:
  // Returns the message with its last piece, and null before that.
  Payload add(ShardId from, const GroupPiece<std::string_view>& piece);

 private:
  std::map<std::pair<ShardId, std::uint64_t>, std::string> begun_;
};

}  // namespace coney
