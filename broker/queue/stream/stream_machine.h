#pragma once
// A replicated stream as the state machine of its Raft group: it applies committed entries, and
// makes and installs snapshots and copies. Used on the stream's shard.

#include <optional>
#include <string>
#include <string_view>

#include "broker/queue/replicated/replica.h"
#include "broker/replication/queue_group.h"

namespace coney {

class StreamQueue;

class StreamMachine final : public GroupedQueue, public CopiedQueue {
 public:
  // The stream outlives this object.
  explicit StreamMachine(StreamQueue& stream) : stream_(stream) {}

  // ---- GroupedQueue ----
  void apply(const QueueOperation& operation) override;
  std::string snapshot() const override;
  void restore(std::string_view snapshot) override;
  QueuePosition end(QueueLevel level) override;
  void lead() override;
  void serve(bool may) override;
  void follow() override;

  // ---- CopiedQueue ----
  MessageRemoval removal() const override { return MessageRemoval::kByRetention; }
  void begin_copy(std::string_view snapshot) override;
  QueuePosition lacks_from(std::optional<QueuePosition> next) override;
  void copy(const Payload& messages) override;
  void end_copy() override;
  void doubt_messages() override { has_doubts_ = true; }
  bool has_any(QueueLevel level, PositionRange places) override;
  void read_copy(const CopyRequest& request, CopyThen then) override;
  void read_slice(const BrowseCall& call, BrowseThen then) override;

 private:
  StreamQueue& stream_;
  bool has_doubts_ = false;
};

}  // namespace coney
