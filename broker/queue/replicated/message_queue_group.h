#pragma once
// What a message queue remembers while it is replicated; for the queue's own files.

#include <cassert>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/fifo.h"
#include "broker/queue/local/message_queue.h"
#include "broker/queue/replicated/delivery_horizon.h"
#include "broker/queue/replicated/leader_consumers.h"

namespace coney {

struct MessageQueue::Group {
  // A message that the group does not have for certain yet.
  struct UnderWay {
    QueuePosition position = 0;
    PublishId id;
    MessageRef message;
    bool takes_room = true;  // See QueueCore::will_expire_on_arrival().
  };
  // The answer to a call that has removed messages.
  struct Removal {
    QueueCaller caller;
    QueueAnswer answer;
  };

  explicit Group(MessageQueue& queue)
      : member(queue, queue.host_, queue.journal_, queue.id_, queue.stored_id_, queue.place_) {}

  Replica member;
  Fifo<UnderWay> under_way;
  std::uint64_t count = 0, bytes = 0;  // Of those that take room, and of their bodies.
  std::uint64_t placed = 0;            // so far
  bool decides = false;                // in this turn
  bool has_led = false;                // since its messages came from another
  bool has_applied = false;            // and nobody was told
  std::vector<ConfirmMail> confirms;
  std::vector<Removal> removals;  // They are committed, and are yet to be answered.
  // By level, while it leads: what stands in front of it other members may have delivered.
  std::map<QueueLevel, QueuePosition> seen;
  DeliveryHorizon horizon;
  std::uint64_t credit = 0;  // Of its clients, when the horizon was planned last.
  bool has_getter = false;   // Somebody has used basic.get in this term.

  // Of fronts, while it leads:
  UnderWay judged;  // The last one, which has no position yet.
  // When the first message came while the leader was still waiting for the other nodes' consumers.
  std::uint64_t unserved_since = UINT64_MAX;
  LeaderConsumers consumers;
  std::map<QueuePosition, NodeNumber> got;  // by basic.get
  QueuePosition latest = 0;                 // that was delivered

  void add(UnderWay next) {
    if (next.takes_room) {
      ++count;
      bytes += next.message->body().size();
    }
    under_way.push_back(std::move(next));
  }
  // The first message that is under way is committed.
  MessageRef arrive() {
    UnderWay first = std::move(under_way.front());
    under_way.pop_front();
    confirm(first.id);
    if (first.takes_room) {
      assert(count != 0 && bytes >= first.message->body().size());
      --count;
      bytes -= first.message->body().size();
    }
    return std::move(first.message);
  }
  void confirm(const PublishId& id) {
    if (id.sequence == 0) return;
    if (!confirms.empty()) {
      ConfirmMail& last = confirms.back();
      const PublishId next{last.first.connection, last.first.channel,
                           last.first.sequence + last.count};
      if (next == id) return void(++last.count);
    }
    confirms.push_back({id});
  }
};

}  // namespace coney
