#pragma once
// Decides when a publishing connection is not read: while too much of its mail is on the way to
// queues, while the disk or a queue's consumers have to catch up, and during alarms. Pure.

#include <cstdint>
#include <string>
#include <utility>

#include "broker/model/stats/stats_event.h"
#include "broker/queue/interfaces/queue_client.h"

namespace coney {

class FlowControl {
 public:
  // The bytes that may be mailed to queues of other shards and not be taken yet.
  static constexpr std::uint64_t kCredit = std::uint64_t{4} << 20;
  // The same while the client outruns consumers. Queues stay short only if little is on its way.
  static constexpr std::uint64_t kCreditInFlow = std::uint64_t{256} << 10;
  // A hold ends by itself after so many ticks, because the queue's node may be gone.
  static constexpr std::uint8_t kTicksInFlow = 4;

  // Not even the bytes that were read already may be handled.
  bool stops_parsing() const { return is_blocked_ || waits_as_publisher(); }
  // No more bytes may be read.
  bool waits_for_consumers() const {
    return is_held_ || ((ticks_in_flow_ != 0 || outruns_) && credit_used_ >= kCreditInFlow);
  }
  // Returns true once after a queue has asked the publisher to yield.
  bool take_small_read() { return std::exchange(yields_, false) && ticks_in_flow_ == 0; }
  ConnectionState state() const;

  // ---- queues ----
  void mailed(std::uint64_t bytes) { credit_used_ += bytes; }
  void take_credit(const PublishCreditMail& mail);
  void keep_pace(Pace pace);
  // A client that consumes is never held, because its acknowledgements come behind its publishes.
  void note_delivery() { consumes_ = true; }
  // Returns true if the connection has left the state of flow with this tick.
  bool tick();

  // ---- the disk ----
  // Returns false if the connection waits already.
  bool wait_for_storage() { return !std::exchange(waits_for_storage_, true); }
  void storage_is_ready() { waits_for_storage_ = false; }

  // ---- the vhost's rate ----
  // Returns whether the connection was slowed before.
  bool set_slowed(bool is_slowed) { return std::exchange(is_slowed_, is_slowed); }

  // ---- alarms; see ShardClient ----
  void set_alarm(const std::string& reason) { alarm_ = reason; }
  void set_alarm_elsewhere(const std::string& reason);
  bool has_alarm() const { return !alarm_.empty(); }  // On this node.
  // On this node or elsewhere.
  bool has_disk_alarm() const { return (alarm_ + alarm_elsewhere_).contains("disk"); }
  const std::string& alarm_reason() const { return alarm_.empty() ? alarm_elsewhere_ : alarm_; }
  // The client has published, and is not read because of it.
  bool waits_as_publisher() const { return waits_for_storage_ || is_slowed_ || is_out_of_credit(); }
  bool is_blocked() const { return is_blocked_; }
  // Both return whether they have changed is_blocked(). An alarm prevents unblock().
  bool block() { return !std::exchange(is_blocked_, true); }
  bool unblock() { return alarm_reason().empty() && std::exchange(is_blocked_, false); }

  // The connection is closing, and has to be read until the client has answered.
  void lift();

 private:
  bool is_out_of_credit() const { return credit_used_ >= kCredit; }

  std::uint64_t credit_used_ = 0;
  bool is_blocked_ = false;
  bool waits_for_storage_ = false;
  bool is_slowed_ = false;
  bool is_held_ = false;
  bool consumes_ = false;
  bool outruns_ = false;  // The last credit has said that consumers are behind.
  bool yields_ = false;
  std::uint8_t ticks_in_flow_ = 0;
  std::uint32_t alarms_elsewhere_ = 0;  // The number of nodes and queues that block the client.
  std::string alarm_, alarm_elsewhere_;
};

}  // namespace coney
