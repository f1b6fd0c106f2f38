#pragma once
// Tells the consumers with link credit of a classic or quorum queue what they wait for: the answers
// to their questions, and whether they are the single active consumer. It does so at the end of a
// turn, behind the deliveries. Used on the queue's shard.

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/link_credit.h"

namespace coney {

class MessageQueue;

class LinkConsumers {
 public:
  // The queue outlives this object.
  explicit LinkConsumers(MessageQueue& queue);

  // The core has got this consumer.
  void subscribed(const ConsumerKey& key);
  // See Queue::grant().
  void grant(const ConsumerKey& key, const LinkGrant& grant);
  // Has to follow every change of the core.
  void changed();
  bool has_questions() const { return !questions_.empty(); }

  // ---- at the end of a turn, in this order ----
  // Whether there was a grant since the last take_granted().
  bool has_grants() const { return has_grants_; }
  bool take_granted() { return std::exchange(has_grants_, false); }
  void send_notices();

 private:
  struct Question {
    ConsumerKey consumer;
    std::uint64_t behind = 0;  // The answer waits until the group has committed so many publishes.
  };

  void add_question(const ConsumerKey& key);
  bool ends(const Question& question);
  std::optional<ConsumerKey> active() const;
  void tell_activity();
  void notify(const ConsumerKey& key, const LinkNotice& notice);

  MessageQueue& queue_;
  const bool tells_activity_;  // RabbitMQ's classic queues do not.
  bool has_grants_ = false;
  std::vector<Question> questions_;
  std::vector<ConsumerKey> untold_;  // These consumers have yet to learn whether they are active.
  std::optional<ConsumerKey> told_active_;
};

}  // namespace coney
