#include "broker/protocols/amqp10/management_call.h"

#include <algorithm>
#include <utility>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declared_name.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/shard/server_context.h"
#include "protocols/amqp10/writer.h"

namespace coney::management_link {

void Call::answer(Status status, std::string_view body) {
  if (const auto send = std::exchange(send_, nullptr)) send(encode_answer(request, status, body));
}

// The text may quote any bytes of the request, but a string has to be UTF-8.
void Call::refuse(Status status, std::string text) {
  if (!amqp::is_utf8(text))
    std::ranges::replace_if(text, [](char each) { return (each & 0x80) != 0; }, '?');
  std::string body;
  amqp10::Writer(body).string(text);
  answer(status, body);
}

bool Call::passes(Malformed fault) {
  if (!fault) return true;
  refuse(Status::kBadRequest, std::move(*fault));
  return false;
}

// Requests of 0-9-1 have their line ends removed instead.
bool Call::check_no_line_ends(const std::string& name) {
  return without_line_ends(name) == name ||
         passes("Bad name '" + name + "': line feed and carriage return characters not allowed");
}

// The rules refuse these names too, but with another text and after the permissions.
bool Call::check_not_reserved(std::string_view kind, const std::string& name) {
  if (!name.starts_with(kReservedPrefix)) return true;
  refuse(Status::kForbidden,
         resource_text(kind, name, client.vhost_name()) + " starts with reserved prefix 'amq.'");
  return false;
}

bool Call::check_not_default_exchange(const std::string& name) {
  const MaybeError error = coney::check_not_default_exchange(name);
  if (error) refuse(Status::kForbidden, error->text);
  return !error;
}

void Call::catch_up(const std::function<void()>& then) {
  if (client.shard().server().cluster.self == NodeNumber{}) return then();
  const auto go_on = [&scope = client, then](TopologyAnswer& done) {
    if (!scope.closing()) done.error ? scope.fail(*done.error) : scope.authorise(then);
  };
  client.requests().ask_topology(PermittedCommand::catching_up(), nullptr, client.later(go_on));
}

}  // namespace coney::management_link
