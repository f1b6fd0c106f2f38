#pragma once
// Answers the requests that RabbitMQ's clients send to the address /management, which resemble
// HTTP. It handles one request at a time. Lives in its session, and is used only on the
// connection's shard.

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "broker/client/client_scope.h"

namespace coney {

namespace management_link {
class Call;
}

class ManagementNode {
 public:
  // As update_secret(), for the connection.
  using RenewToken =
      std::function<void(std::string, const std::function<void(std::optional<ProtocolError>)>&)>;
  // Gets the encoded message that answers a request.
  using Answer = std::function<void(std::string)>;

  // `client` outlives the node.
  ManagementNode(ClientScope& client, RenewToken renew_token, Answer answer);
  ManagementNode(const ManagementNode&) = delete;
  ManagementNode& operator=(const ManagementNode&) = delete;
  ~ManagementNode();

  // `request` is an encoded message. The answer may come at once or later, and the session gets no
  // frame meanwhile. Returns nullopt, or why the message is no request and gets no answer.
  std::optional<std::string> handle(std::string request);
  // The ClientScope has reported this error about the present request. Answers the request and
  // returns true, unless the error has to end the session.
  bool answer_with(const ProtocolError& error);

 private:
  ClientScope& client_;
  RenewToken renew_token_;
  Answer answer_;
  std::weak_ptr<management_link::Call> call_;  // The continuations of the request own it.
};

}  // namespace coney
