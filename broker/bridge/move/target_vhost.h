#pragma once
// The queues of this broker into which a move stores. Used on the bridges' thread, where each
// callback comes in a later turn and wakes the task, unless this object is gone by then.

#include "broker/bridge/bridge_task.h"
#include "broker/bridge/move/move_order.h"
#include "broker/queue/interfaces/lifetime.h"
#include "broker/shard/mail.h"

namespace coney::moving {

// An obstacle is a literal sentence, or empty.
struct Stored {
  static constexpr std::string_view kFull = "the queue is full on Coney";

  PublishAnswer answer{};
  std::string_view obstacle{};
  bool is_uncertain = false;  // The messages that were not taken may have arrived all the same.
};
struct Asked {
  QueueAnswer answer{};
  std::string_view obstacle{};
  // Its dead letters may be meant for consumers that are still on RabbitMQ.
  bool feeds_others = false;
  bool has_time_to_live = false;
  bool is_quorum = false;
  bool has_old_clients = false;  // See kClientsParameter.
};

class TargetVhost {
 public:
  // `context` outlives this object.
  TargetVhost(const BridgeContext& context, std::string name)
      : context_(context), name_(std::move(name)) {}

  // Transfers messages that another broker has delivered.
  void store(const std::string& queue, std::vector<MessageRef> messages, Transfer marks,
             const std::function<void(const Stored&)>& then);
  void count(const std::string& queue, const std::function<void(const Asked&)>& then);
  void inspect(const std::string& stream, const std::function<void(const Asked&)>& then);
  void copy(const std::string& stream, CopyEntries part,
            const std::function<void(const Asked&)>& then);

  // Keeps the queues of the order from expiring. `second` counts the calls.
  void renew(const std::shared_ptr<const MoveOrder>& order, std::int64_t second);

 private:
  template <typename Answer>
  std::function<void(Answer)> way_back(const std::function<void(const Answer&)>& then);
  void ask(const std::string& name, const std::shared_ptr<QueueCall>& call,
           const std::function<void(const Asked&)>& then);
  Shard* shard_for(const std::string& queue) const;

  const BridgeContext& context_;
  const std::string name_;
  Lifetime lifetime_;
};

}  // namespace coney::moving
