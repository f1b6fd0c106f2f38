#pragma once
// Copies a message queue from its leader to a replica that is too far behind for the leader's Raft
// log. Used on the queue's shard.

#include <memory>
#include <optional>
#include <string_view>

#include "broker/queue/interfaces/lifetime.h"
#include "broker/queue/local/message_queue.h"
#include "broker/queue/replicated/replica.h"

namespace coney {

class MessageReplica;

class MessageCopier final : public CopiedQueue {
 public:
  MessageCopier(MessageQueue& queue, MessageReplica& replica) : queue_(queue), replica_(replica) {}

  // The replica leads, and may make decisions that are never committed.
  void note_lead() { has_led_ = true; }

  bool prepare_for_replicas() override;
  void begin_copy(std::string_view snapshot) override;
  QueuePosition lacks_from(std::optional<QueuePosition> next) override;
  void copy(const Payload& messages) override;
  void end_copy() override;
  void doubt_messages() override { has_doubts_ = true; }
  bool has_any(QueueLevel level, PositionRange places) override;
  void read_copy(const CopyRequest& request, CopyThen then) override;
  void read_slice(const BrowseCall& call, BrowseThen then) override;

 private:
  struct Part;

  void gather(const std::shared_ptr<Part>& part);
  void add_slice(const std::shared_ptr<Part>& part, const BrowseSlice& slice);
  void send(Part& part);
  bool is_beginning_of(std::string_view snapshot);
  bool awaits_repair(const BrowseSlice& slice);

  MessageQueue& queue_;
  MessageReplica& replica_;
  bool has_led_ = false;  // Since the last copy.
  bool is_copying_ = false;
  bool has_doubts_ = false;
  Lifetime lifetime_;
};

}  // namespace coney
