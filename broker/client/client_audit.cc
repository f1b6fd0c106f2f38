#include "broker/client/client_audit.h"

#include "broker/shard/server_context.h"

namespace coney {
namespace {

// "billing (Pika Python Client Library 1.3.2)", or the client id. The container id of AMQP
// 1.0 stands in for a missing name.
std::string client_description(const ConnectionIdentity& identity) {
  constexpr std::size_t kLongest = 100;
  const auto text = [properties = identity.client_properties.get()](std::string_view key) {
    const amqp::Value* value = properties ? properties->find(key) : nullptr;
    return value && value->as_string() ? value->as_string()->substr(0, kLongest) : std::string();
  };
  std::string name =
      text(traits_of(identity.protocol).is_named_by_client_id ? "client_id" : "connection_name");
  if (name.empty()) name = identity.container_id.substr(0, kLongest);
  const std::string version = text("version");
  const std::string product = text("product") + (version.empty() ? "" : " " + version);
  return name.empty() || product.empty() ? name + product : name + " (" + product + ")";
}

void audit_access(ClientConnection& connection, std::string_view action,
                  const std::string& reason) {
  const ConnectionIdentity& identity = connection.identity();
  connection.shard().server().audit({.actor = actor_of(identity),
                                     .category = AuditCategory::kRefusals,
                                     .kind = "access",
                                     .action = action,
                                     .vhost = identity.vhost,
                                     .name = identity.user,
                                     .reason = reason});
}

}  // namespace

ActorPtr actor_of(const ConnectionIdentity& identity) {
  return share(Actor{identity.user, identity.is_direct ? "this node" : identity.client.to_string(),
                     client_description(identity), std::string(traits_of(identity.protocol).key)});
}

void audit_failed_login(ClientConnection& connection, const std::string& reason) {
  audit_access(connection, "login_failed", reason);
}

void audit_refusal(ClientConnection& connection, const ProtocolError& error) {
  const bool refuses =
      error.code == ReplyCode::kAccessRefused || error.code == ReplyCode::kNotAllowed;
  if (refuses && !connection.identity().principal.name.empty())
    audit_access(connection, "refused", error.text);
}

void audit_purge(ClientConnection& connection, const QueueRecord& queue, std::uint64_t messages) {
  const ActorPtr actor = actor_of(connection.identity());
  connection.shard().server().audit({.actor = actor,
                                     .category = category_of(*actor, is_temporary(queue)),
                                     .kind = "queue",
                                     .action = "purged",
                                     .vhost = queue.vhost,
                                     .name = queue.name,
                                     .messages = messages});
}

}  // namespace coney
