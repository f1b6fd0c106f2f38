#pragma once
// One request to /management while it is handled, and its handlers. A handler ends in one answer,
// or in an error of the ClientScope. It is run again if a login backend had to be asked; see
// ClientScope::authorise(). Used only on the connection's shard.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "broker/client/client_scope.h"
#include "broker/protocols/amqp10/management_request.h"

namespace coney::management_link {

struct Route;

class Call {
 public:
  // `send` gets the encoded answer.
  Call(ClientScope& scope, std::function<void(std::string)> send)
      : client(scope), send_(std::move(send)) {}
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  // `body` is one encoded value. Only the first answer is sent.
  void answer(Status status, std::string_view body = {});
  void refuse(Status status, std::string text);
  bool is_finished() const { return !send_; }
  // The request gets no answer.
  void abandon() { send_ = nullptr; }

  // These return false if they have refused the request.
  bool passes(Malformed fault);
  bool check_no_line_ends(const std::string& name);
  bool check_not_reserved(std::string_view kind, const std::string& name);
  bool check_not_default_exchange(const std::string& name);

  // Calls `then` when this node has all definitions that the cluster had committed before.
  // Like a handler, it is run again if a login backend had to be asked.
  void catch_up(const std::function<void()>& then);

  ClientScope& client;
  std::string message;  // The two members below point into it.
  Request request;
  Target target;
  const Route* route = nullptr;

 private:
  std::function<void(std::string)> send_;
};

// Continuations share the call.
using CallPtr = std::shared_ptr<Call>;

// management_queues.cc
void get_queue(const CallPtr& call);
void put_queue(const CallPtr& call);
void post_queue(const CallPtr& call);
void remove_queue(const CallPtr& call);
void remove_messages(const CallPtr& call);

// management_exchanges.cc
void put_exchange(const CallPtr& call);
void remove_exchange(const CallPtr& call);
void get_bindings(const CallPtr& call);
void post_binding(const CallPtr& call);
void remove_located_binding(const CallPtr& call);

}  // namespace coney::management_link
