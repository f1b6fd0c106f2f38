#pragma once
// Every message of a run, and what clients have seen of it. This checks the guarantees 1 to 4.

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "tests/sim/cluster/queue.h"
#include "tests/sim/cluster/session.h"

namespace coney::sim::cluster {

struct World;

struct Message {
  std::vector<Queue*> queues;  // that must store it
  std::size_t publisher = 0;   // a number for each connection
  std::size_t size = 0;
  int priority = 0;
  bool is_persistent = true;
  bool expires = false;
  bool may_be_early = false;  // Its queue is just being declared, so it may be returned.
  bool has_headers = false;   // Its own value for deduplication, and a value for stream filters.
  bool is_relayed = false;    // Its exchange passes it on by way of a queue, perhaps twice.
  unsigned sendings = 1;      // Repetitions count, unless they have a name and a publishing id.
  unsigned group = 0;         // 0 is none. The header x-half makes one group of two.
  Time due_at{};              // Its delivery time by the wall clock, if it has one.
  bool has_standard_time = false;  // That is in x-opt-delivery-time, and not in x-due.
  Time published_at{};
  Time confirmed_at = os::kNever;
};

inline std::string filter_value_of(MessageId id) {
  return id % 50 == 0 ? "rare" : "common";
}

class Ledger {
 public:
  explicit Ledger(World& world) : world_(world) {}

  std::size_t new_publisher() { return ++publishers_; }
  MessageId add(Message message);
  const Message& operator[](MessageId id) const { return messages_[id]; }
  std::string body_of(MessageId id) const;
  std::optional<MessageId> find(std::string_view body) const;
  // Checks that the body is whole.
  MessageId id_of(const Received& delivery) const;
  // Those that were confirmed for the queue before this time, and that nothing may have removed.
  std::vector<MessageId> untouched(const Queue& queue, Time before) const;
  // The persistent ones that no client has got yet, whether the queue has consumers or not.
  std::vector<MessageId> undelivered(const Queue& queue, Time before) const;
  bool has_expiring_messages() const { return std::ranges::any_of(messages_, &Message::expires); }
  std::size_t confirmed_messages() const { return confirmed_; }

  // Whether one of the queue's limits can have applied to the message by now.
  bool may_have_dropped(const Queue& queue, const Message& message) const;

  void sent_again(MessageId id) { ++messages_[id].sendings; }
  void confirmed(MessageId id);
  void refused(MessageId id) const;
  void returned(MessageId id);
  // `seen`: the queue's progress when the consumer asked, and what the consumer got since.
  MessageId delivered(Queue& queue, const Received& delivery, Progress& seen, Time asked_at);
  // A reader of any protocol has got the message at this offset.
  void placed(Queue& stream, std::int64_t offset, MessageId id) const;
  // A purge that began at this time was answered with success.
  void purged(Queue& queue, Time began);

  // When all queues are drained.
  void check_nothing_is_lost() const;
  // A confirmed message is on its way by a dead letter, a shovel or a delay, or is lost.
  bool misses_messages() const;

 private:
  std::vector<MessageId> confirmed_for(const Queue& queue, Time before) const;
  void check_flag(Queue& queue, MessageId id, bool redelivered, Progress& seen) const;
  void check_timing(Queue& queue, MessageId id, Time asked_at) const;
  void check_needless_flags(Queue& queue) const;
  // The queue that should have had the message and did not; null if there is none.
  const Queue* loser(const Queue& queue, MessageId id) const;
  bool lacks_dead_letter(const Queue& target, MessageId id) const;
  bool may_have_pushed_out(const Queue& queue, const Message& message) const;
  bool is_excused(const Queue& queue, const Message& message) const;

  World& world_;
  std::deque<Message> messages_;
  std::size_t publishers_ = 0, confirmed_ = 0;
};

}  // namespace coney::sim::cluster
