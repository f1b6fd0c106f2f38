#pragma once
// Counts of connections and channels that user, vhost and node limits are held against. One of the
// few objects with a mutex: it is taken when a connection or channel opens or closes, and in
// alarms.

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "broker/client/open_transactions.h"
#include "broker/client/spare_memory.h"
#include "broker/client/unfinished_frames.h"
#include "broker/model/stats/client_protocol.h"
#include "persistence/stored_ids.h"

namespace coney {

struct ConnectionCounts {
  using ByName = std::map<std::string, std::int64_t, std::less<>>;
  ByName users, vhosts;  // connections
  ByName channels;       // by user
};

class ConnectionLimits {
 public:
  // Counts one more unless `limit` (none or negative: unlimited) is reached; then false.
  bool add_node_connection(std::optional<std::int64_t> limit);
  bool add_user_connection(std::string_view user, std::optional<std::int64_t> limit);
  bool add_vhost_connection(std::string_view vhost, std::optional<std::int64_t> limit);
  bool add_user_channel(std::string_view user, std::optional<std::int64_t> limit);
  bool add_node_channel(std::optional<std::uint64_t> limit) {
    if (++channels_ <= limit.value_or(UINT64_MAX)) return true;
    --channels_;
    return false;
  }
  void remove_node_channels(std::uint64_t count) { channels_ -= count; }
  bool add_protocol_connection(ClientProtocol protocol, std::optional<std::uint64_t> limit);
  std::uint64_t protocol_connections(ClientProtocol protocol);
  void remove_protocol_connection(ClientProtocol protocol);
  void remove_node_connection();
  void remove_user_connection(std::string_view user);
  void remove_vhost_connection(std::string_view vhost);
  void remove_user_channels(std::string_view user, std::int64_t count);

  // Clients that are told to stop publishing in an alarm may have sent more already. The node reads
  // so many of those bytes, because the frames of their consumers stand behind them.
  static constexpr std::uint64_t kBytesInAlarm = std::uint64_t{64} << 20;
  bool add_bytes_in_alarm(std::uint64_t bytes);
  void remove_bytes_in_alarm(std::uint64_t bytes);

  UnfinishedFrames& unfinished_frames() { return unfinished_frames_; }
  SpareMemory& spare_memory() { return spare_memory_; }
  OpenTransactions& open_transactions() { return open_transactions_; }

  // In a cluster users and vhosts have their connections on all nodes. Of this one, when they are
  // others than the last time.
  std::optional<ConnectionCounts> take_changed();
  void set_elsewhere(NodeNumber node, ConnectionCounts counts);

 private:
  using Counts = ConnectionCounts::ByName;
  static bool reached(std::int64_t count, std::optional<std::int64_t> limit) {
    return limit && *limit >= 0 && count >= *limit;
  }
  bool add(Counts ConnectionCounts::* counts, std::string_view name,
           std::optional<std::int64_t> limit);
  void remove(Counts ConnectionCounts::* counts, std::string_view name, std::int64_t count);

  UnfinishedFrames unfinished_frames_;
  SpareMemory spare_memory_;
  OpenTransactions open_transactions_;
  std::atomic<std::uint64_t> channels_{0};
  std::mutex mutex_;
  std::int64_t node_ = 0;
  std::array<std::uint64_t, kProtocolTraits.size()> of_protocols_{};
  std::uint64_t bytes_in_alarm_ = 0;
  ConnectionCounts own_;
  std::map<NodeNumber, ConnectionCounts> elsewhere_;
  bool changed_ = false;
};

}  // namespace coney
