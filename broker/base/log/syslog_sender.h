// Sends log lines to a syslog server. It waits for the server, so it needs a thread of its own.
// spdlog's network sinks lack IPv6, TLS and time limits.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "broker/base/log/log_line.h"
#include "broker/base/transport/server_socket.h"
#include "broker/base/transport/tls_context.h"
#include "broker/base/transport/transport.h"

namespace coney::log {

class SyslogSender {
 public:
  explicit SyslogSender(SyslogConfig config);

  // Returns false if the line is lost. After a failure, that holds for all lines of a few seconds.
  bool send(const Entry& entry);
  // Returns the reason once for each outage.
  std::optional<std::string> take_failure() { return std::exchange(failure_, std::nullopt); }

 private:
  std::string frame(const Entry& entry) const;
  SetupResult<void> connect(Deadline deadline);
  SetupResult<void> write(std::string bytes);

  const SyslogConfig config_;
  std::string own_host_;
  std::unique_ptr<Transport> server_;
  std::optional<Deadline> retry_at_;  // It is set during an outage.
  std::optional<std::string> failure_;
};

}  // namespace coney::log
