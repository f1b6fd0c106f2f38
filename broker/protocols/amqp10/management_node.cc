#include "broker/protocols/amqp10/management_node.h"

#include <algorithm>
#include <array>
#include <utility>

#include "amqp/methods.h"
#include "broker/base/log/log.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/protocols/amqp10/amqp10_error.h"
#include "broker/protocols/amqp10/management_call.h"
#include "protocols/limits.h"

namespace coney::management_link {

struct Route {
  std::string_view method, pattern;
  void (*handle)(const CallPtr&);  // It is null for tokens, which the node handles itself.
  amqp::MethodId like;             // The corresponding method of 0-9-1.
};

namespace {

constexpr std::array kRoutes{
    Route{"GET", "/queues/*", get_queue, amqp::QueueDeclare::kMethod.id},
    Route{"PUT", "/queues/*", put_queue, amqp::QueueDeclare::kMethod.id},
    Route{"POST", "/queues", post_queue, amqp::QueueDeclare::kMethod.id},
    Route{"DELETE", "/queues/*", remove_queue, amqp::QueueDelete::kMethod.id},
    Route{"DELETE", "/queues/*/messages", remove_messages, amqp::QueuePurge::kMethod.id},
    Route{"PUT", "/exchanges/*", put_exchange, amqp::ExchangeDeclare::kMethod.id},
    Route{"DELETE", "/exchanges/*", remove_exchange, amqp::ExchangeDelete::kMethod.id},
    Route{"GET", "/bindings", get_bindings, amqp::QueueUnbind::kMethod.id},
    Route{"POST", "/bindings", post_binding, amqp::QueueBind::kMethod.id},
    Route{"DELETE", "/bindings/*", remove_located_binding, amqp::QueueUnbind::kMethod.id},
    Route{"PUT", "/auth/*", nullptr, amqp::ConnectionUpdateSecret::kMethod.id},
};

// Sets the route of the call, or refuses it and returns false.
bool find_route(Call& call) {
  if (!call.passes(read_target(call.request.target, call.target))) return false;
  bool is_resource = false;
  for (const Route& route : kRoutes) {
    if (route.pattern != call.target.pattern) continue;
    if (!route.handle && call.target.segment != "tokens") continue;
    is_resource = true;
    if (route.method == call.request.method) call.route = &route;
  }
  if (call.route) return true;
  is_resource ? call.refuse(Status::kMethodNotAllowed, "the resource does not have this method")
              : call.refuse(Status::kNotFound, "there is no such resource");
  return false;
}

// As in RabbitMQ, the answer does not depend on the token, and a refusal closes the connection.
void put_token(const CallPtr& call, const ManagementNode::RenewToken& renew) {
  const std::optional<std::string_view> token = call->request.body.as(amqp10::Type::kBinary);
  if (!token || token->size() > limit::kManagementBody)
    return call->refuse(Status::kBadRequest, "a token has to be a binary of at most 128 KiB");
  renew(std::string(*token), [call](std::optional<ProtocolError> error) {
    call->answer(Status::kNoContent);
    if (error) call->client.fail_connection(ReplyCode::kAccessRefused, std::move(error->text));
  });
}

// ---- errors ----

// The errors of 0-9-1 have fewer codes than RabbitMQ has statuses, so their kinds count too.
std::optional<Status> status_of(const ProtocolError& error, const Route& route) {
  switch (error.code) {
    case ReplyCode::kAccessRefused:
      if (is_missing_permission(error)) return std::nullopt;
      return Status::kForbidden;
    case ReplyCode::kNotFound:
      if (route.handle == get_queue && error.kind == ErrorKind::kNoQueue) return Status::kNotFound;
      return route.handle == remove_messages ? Status::kNotFound : Status::kBadRequest;
    case ReplyCode::kPreconditionFailed:
      if (error.kind == ErrorKind::kQueueLimit) return Status::kForbidden;
      if (route.handle == post_binding) return Status::kBadRequest;
      return error.kind == ErrorKind::kBadArgument ? Status::kConflict : Status::kBadRequest;
    case ReplyCode::kInternalError:
      return error.text.empty() ? Status::kBadRequest : Status::kUnavailable;
    case ReplyCode::kResourceLocked:
    case ReplyCode::kCommandInvalid:
    case ReplyCode::kNotImplemented:
      return Status::kBadRequest;
    default:
      return std::nullopt;
  }
}

std::string text_of(const ProtocolError& error, Status status, const Call& call) {
  std::string name;
  read_name(call.target.segment, name);
  const std::string queue = queue_text(name, call.client.vhost_name());
  if (call.route->handle == get_queue && status == Status::kNotFound) return queue + " not found";
  if (call.route->handle == remove_messages && error.code == ReplyCode::kNotImplemented)
    return "purge not supported by " + queue;
  // RabbitMQ's channels crash on some arguments, and such an error has no text.
  return error.text.empty() ? "an argument has a value that cannot be used" : error.text;
}

}  // namespace
}  // namespace coney::management_link

namespace coney {

ManagementNode::ManagementNode(ClientScope& client, RenewToken renew_token, Answer answer)
    : client_(client), renew_token_(std::move(renew_token)), answer_(std::move(answer)) {}

ManagementNode::~ManagementNode() {
  if (const management_link::CallPtr call = call_.lock()) call->abandon();
}

std::optional<std::string> ManagementNode::handle(std::string request) {
  const auto call = std::make_shared<management_link::Call>(client_, answer_);
  call->message = std::move(request);
  if (auto fault = read_request(call->message, call->request)) return fault;
  if (!management_link::find_route(*call)) return std::nullopt;
  call_ = call;
  client_.begin_request();
  client_.handles(call->route->like);
  if (call->route->handle) {
    client_.authorise([call] { call->route->handle(call); });
  } else {
    management_link::put_token(call, renew_token_);
  }
  return std::nullopt;
}

// The log gets no body and no target, because either may hold a token.
bool ManagementNode::answer_with(const ProtocolError& error) {
  using management_link::Status;
  const management_link::CallPtr call = call_.lock();
  if (!call || call->is_finished()) return false;
  const std::optional<Status> status = management_link::status_of(error, *call->route);
  if (!status) {
    call->abandon();
    return false;
  }
  std::string text = management_link::text_of(error, *status, *call);
  // Clients ask whether a queue exists.
  const auto level = *status == Status::kNotFound ? log::Level::kDebug : log::Level::kWarning;
  log::write(log::Category::kChannel, level, "connection {}: the request {} {} has failed: {} {}",
             client_.connection().identity().title(), call->route->method, call->route->pattern,
             static_cast<int>(*status), text);
  call->refuse(*status, std::move(text));
  return true;
}

}  // namespace coney
