#pragma once
// Declares the queues that a STOMP client names with /queue/ and /temp-queue/. As in RabbitMQ, only
// the first frame that names a queue has to describe it. Unlike there, a queue that has been
// deleted is declared again. Errors go to the client. Lives in its StompChannel, and is used only
// on the connection's shard.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "broker/client/client_scope.h"
#include "broker/client/consumers.h"
#include "broker/protocols/stomp/stomp_answers.h"

namespace coney {

class StompQueues {
 public:
  using Then = std::function<void()>;

  // The arguments outlive it.
  StompQueues(ClientScope& client, Consumers& consumers, StompAnswers& answers)
      : client_(client), consumers_(consumers), answers_(answers) {}

  // The connection has declared the queue, and it still exists.
  bool is_declared(std::string_view name);
  // `then` may be called at once, and is not called after an error.
  void declare(const stomp::Frame& frame, const std::string& name, const Then& then);

  // Returns the queue behind this /temp-queue/ destination, or null if there is none.
  const std::string* find_temporary(std::string_view destination);
  // Declares a private queue, and subscribes the client to it.
  void open_temporary(std::string_view destination, const Then& then);

 private:
  void remember(const std::string& name);

  ClientScope& client_;
  Consumers& consumers_;
  StompAnswers& answers_;
  std::set<std::string, std::less<>> declared_;
  std::uint64_t checked_version_ = 0;  // In this version of the catalog, checked_name_ is declared.
  std::string checked_name_;
  std::map<std::string, std::string, std::less<>> temporary_;  // The queues by destination.
};

}  // namespace coney
