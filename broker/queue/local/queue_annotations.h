#pragma once
// Carries out the outcome `modified` of AMQP 1.0 in a quorum queue, and keeps its annotations
// (added_annotations.h) on disk: in the node's log, or in the entries and snapshots of the queue's
// group. Used on the queue's shard.

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/interfaces/disk_tenant.h"
#include "broker/queue/interfaces/lifetime.h"
#include "broker/queue/local/added_annotations.h"
#include "broker/replication/settlement.h"
#include "persistence/groups/queue_operations.h"

namespace coney {

class MessageQueue;

class QueueAnnotations final : public DiskTenant {
 public:
  // The queue outlives this object.
  explicit QueueAnnotations(MessageQueue& queue);

  AddedAnnotations& table() { return table_; }
  // See Settlements::settle_annotated(). REQUIRES: a client holds the message.
  void settle(QueuePosition position, Settlement settlement, std::string_view annotations);
  MessageRef applied_to(QueuePosition position, MessageRef message) const;
  // Returns a function that annotates a slice's messages before it calls `then`.
  BrowseThen applied_before(BrowseThen then);

  // After a restart, or as a new leader: the messages wait for their delivery times again.
  void begin_to_decide();
  // Is called now and then. The waits are measured again after a step of the clock.
  void follow_clock();
  // Adds all annotations to a snapshot.
  void describe(OperationWriter& to);

  // ---- DiskTenant ----
  bool logs() const override;
  void move_out(LogEpoch /*up_to*/) override {}
  bool has_moved_out(LogEpoch /*up_to*/) override { return true; }
  void moved_out(LogEpoch up_to, bool whole) override;
  void leave(const std::shared_ptr<SegmentFile>& /*file*/) override {}
  bool is_leaving(const std::shared_ptr<SegmentFile>& /*file*/) const override { return false; }
  void left(const std::shared_ptr<SegmentFile>& /*file*/) override {}
  QueueSpace space() const override { return {}; }

 private:
  bool is_behind_end(QueuePosition position);
  bool is_needed(QueuePosition position);
  void keep(QueuePosition position, std::string map);
  void write(QueuePosition position, std::string_view map);
  std::optional<std::uint64_t> delay_in(std::string_view map);
  std::int64_t clock_offset() const;
  void annotate(BrowseSlice& slice) const;

  MessageQueue& queue_;
  AddedAnnotations table_;
  // A message that is being rejected needs its annotations only once, and no room in the table.
  std::optional<std::pair<QueuePosition, std::string>> rejected_;
  bool has_warned_ = false;
  // The range of the values of clock_offset() by which the waits were measured.
  std::int64_t lowest_offset_ = INT64_MAX, highest_offset_ = INT64_MIN;
  Lifetime lifetime_;
};

}  // namespace coney
