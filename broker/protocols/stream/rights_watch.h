#pragma once
// Notes the end of a connection's publishers and subscriptions whose user has lost the permission
// for them; the StreamWatch then tells the client. Used on the connection's shard.

#include <chrono>
#include <functional>

#include "broker/client/client_scope.h"
#include "broker/protocols/stream/refusal_log.h"
#include "broker/protocols/stream/stream_uses.h"

namespace coney::stream_protocol {

class RightsWatch {
 public:
  // The arguments outlive it.
  RightsWatch(ClientScope& client, StreamUses& uses, RefusalLog& log)
      : client_(client), uses_(uses), log_(log) {}

  // Checks what can be decided without a backend's server.
  void check_at_once();
  // Checks everything after a new login. It is a step for ClientScope::authorise().
  void check_renewed();
  // Asks a backend's server once a minute. If the server fails, the permissions stay.
  void tick();

 private:
  // As long as a channel remembers a grant.
  static constexpr std::chrono::seconds kBetweenQuestions{60};

  void end_those(const std::function<bool(const Question&)>& is_refused);
  void take_verdicts();

  ClientScope& client_;
  StreamUses& uses_;
  RefusalLog& log_;
  Permits verdicts_;
  Shard::Clock::time_point asks_at_ = client_.shard().now() + kBetweenQuestions;
};

}  // namespace coney::stream_protocol
