#pragma once
// Logs why a client's requests are refused, because the protocol has only codes. One connection
// gets a limited number of lines in a minute. Used on the connection's shard.

#include <chrono>
#include <string_view>

#include "broker/base/log/log.h"
#include "broker/client/client_connection.h"

namespace coney::stream_protocol {

class RefusalLog {
 public:
  explicit RefusalLog(ClientConnection& connection) : connection_(connection) {}

  void warn(std::string_view what, std::string_view reason) {
    if (const auto now = connection_.shard().now(); now >= minute_ends_at_) {
      minute_ends_at_ = now + std::chrono::minutes(1);
      lines_left_ = kLinesInMinute;
    }
    if (lines_left_ == 0) return;
    --lines_left_;
    log::warning(log::Category::kConnection, "connection {}: {}: {}{}",
                 connection_.identity().title(), what, reason,
                 lines_left_ == 0 ? "; its further refusals in this minute are not logged" : "");
  }

 private:
  static constexpr unsigned kLinesInMinute = 10;

  ClientConnection& connection_;
  Shard::Clock::time_point minute_ends_at_{};
  unsigned lines_left_ = 0;
};

}  // namespace coney::stream_protocol
