#pragma once
// What the clients and the operator know of a queue, and have done to it.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/limits.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/rules.h"
#include "tests/sim/cluster/settings.h"

namespace coney::sim::cluster {

using MessageId = std::size_t;

// What happened to one message in one queue.
struct Copy {
  unsigned deliveries = 0;
  unsigned offsets = 0;  // In a stream, readers have seen it at so many.
  bool came_unflagged = false;
  bool is_acked = false;  // An ack was sent, or none was needed.
  bool is_rejected = false;
  bool is_purged_without_replicas = false;
  Time removed_at = os::kNever;  // From then on the queue has promised not to deliver it.
  // When a delivery first showed each annotation that an AMQP 1.0 consumer has added.
  std::vector<Time> notes{};

  void remove(Time time) { removed_at = std::min(removed_at, time); }
};

// The last message of each publisher's connection, priority and group that was delivered.
using Progress = std::map<std::tuple<std::size_t, int, unsigned>, MessageId>;

struct Queue {
  std::string name;
  Settings settings;
  bool is_durable = true;
  Node* home = nullptr;  // where it was declared; null if it may have moved since

  std::vector<Queue*> dead_letter_queues{};
  Queue* shovelled_to = nullptr;
  Queue* moved_to = nullptr;  // by an operator
  bool is_target = false;     // It takes the messages of another queue, which may come twice.

  // Its declaration is not answered, or somebody has tried to delete it.
  bool may_vanish = false;
  bool was_not_found = false;  // by the audit, when all was calm

  Limits limits{};
  Rules rules{};
  // These stay true when the reason has passed.
  bool may_expire = false;
  bool was_single = false;  // It had only one replica at some time.
  bool has_lost_majority = false;
  bool has_unknown_policy = false;  // A change of its policy has failed, and may still happen.
  bool has_changed_members = false;
  bool had_auto_ack = false;
  bool is_deleted = false;  // A deletion was answered with success.
  int open_purges = 0;      // They have not been answered, and may happen at any time.
  Time purged_at = -1s;     // The last purge was answered then.

  std::map<MessageId, Copy> copies{};
  Progress progress{};
  Time last_delivery_at{};
  std::map<std::int64_t, MessageId> offsets{};  // of a stream
  // Since then only planned changes of leader have happened, and no client has held a message.
  Time undisturbed_since = os::kNever;
  std::uint64_t consumer_credit = 0;   // of all consumers that it ever had
  std::uint64_t drain_credit = 0;      // The audit's share of that. Its drains return no message.
  std::uint64_t flagged_at_first = 0;  // messages whose first delivery was flagged
  int serving_consumers = 0;           // They are subscribed now, and settle everything.

  // The queues that take messages from this one.
  std::vector<Queue*> targets() const {
    std::vector<Queue*> all = dead_letter_queues;
    all.insert(all.end(), {shovelled_to, moved_to});
    std::erase(all, nullptr);
    return all;
  }
  void end_purge() {
    --open_purges;
    purged_at = now();
  }
  // Messages that were published before this time may have been purged.
  Time purged_until() const { return open_purges != 0 ? os::kNever : purged_at; }
  // A queue without replicas answers a purge also when its disk has refused the record.
  void note_purge(MessageId id) {
    copies[id].remove(now());
    copies[id].is_purged_without_replicas = was_single;
  }
  bool is_stream() const { return settings.type == QueueType::kStream; }
};

}  // namespace coney::sim::cluster
