// The requests to /exchanges and /bindings.

#include <map>
#include <utility>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declare_rules.h"
#include "broker/client/exchange_requests.h"
#include "broker/model/amqp10_message/message_fields.h"
#include "broker/protocols/amqp10/management_call.h"

namespace coney::management_link {
namespace {

ThenDone answer_with_nothing(const CallPtr& call) {
  return [call] { call->answer(Status::kNoContent); };
}

}  // namespace

// ---- exchanges ----

void put_exchange(const CallPtr& call) {
  ClientScope& client = call->client;
  ExchangeRecord record;
  record.vhost = client.vhost_name();
  if (!call->passes(read_name(call->target.segment, record.name)) ||
      !call->passes(read_exchange(call->request.body, record)))
    return;
  // The rules for every declare come before those for a new name.
  if (!client.passes(check_exchange_declaration(client, record, true))) return;
  if (client.vhost().find_exchange(record.name) ||
      (call->check_no_line_ends(record.name) && call->check_not_reserved("exchange", record.name)))
    declare_exchange(client, std::move(record), answer_with_nothing(call));
}

void remove_exchange(const CallPtr& call) {
  std::string name;
  if (call->passes(read_name(call->target.segment, name)) && call->check_no_line_ends(name) &&
      call->check_not_reserved("exchange", name))
    delete_exchange(call->client, std::move(name), false, answer_with_nothing(call));
}

// ---- bindings ----

namespace {

// Sets the vhost. Returns false if the request has been refused.
bool check_ends(Call& call, BindingRecord& binding) {
  binding.vhost = call.client.vhost_name();
  return call.check_not_default_exchange(binding.source) &&
         call.check_no_line_ends(binding.source) &&
         (binding.destination_kind == DestinationKind::kQueue ||
          call.check_not_default_exchange(binding.destination)) &&
         call.check_no_line_ends(binding.destination);
}

// To see a binding, the client needs the permissions to remove it.
bool may_look_at(ClientScope& client, const BindingRecord& binding) {
  if (!client.passes(check_unbind(client, binding))) return false;
  const Exchange* source = client.vhost().find_exchange(binding.source);
  if (!source || source->record->type != "topic") return true;
  return client.passes(check_access(client, topic_question(client, binding.vhost, Access::kRead,
                                                           binding.source, binding.routing_key)));
}

using SortedBindings = std::map<std::string, BindingPtr>;

// Finds the bindings that differ from this one in their arguments at most.
SortedBindings find_alike(const Vhost& vhost, const BindingRecord& wanted) {
  const BindingSet* incoming = nullptr;
  if (wanted.destination_kind == DestinationKind::kQueue) {
    if (const CatalogQueue* queue = vhost.find_queue(wanted.destination))
      incoming = &queue->incoming;
  } else if (const Exchange* exchange = vhost.find_exchange(wanted.destination)) {
    incoming = &exchange->incoming;
  }
  SortedBindings found;
  if (!incoming) return found;
  for (const BindingPtr& each : *incoming) {
    if (each->routing_key == wanted.routing_key && each->source == wanted.source)
      found.emplace(binding_identity(*each), each);
  }
  return found;
}

// Clients remove what they find, so a node that is behind must not answer.
void with_bindings(const CallPtr& call, const BindingRecord& wanted,
                   const std::function<void(const SortedBindings&)>& then) {
  call->catch_up([call, wanted, then] {
    if (may_look_at(call->client, wanted)) then(find_alike(call->client.vhost(), wanted));
  });
}

void write_binding(amqp10::Writer& to, const BindingRecord& binding) {
  const bool to_queue = binding.destination_kind == DestinationKind::kQueue;
  const auto entry = [&to](std::string_view key, std::string_view text) {
    to.string(key);
    to.string(text);
  };
  const amqp10::Writer::Mark mark = to.begin();
  entry("source", binding.source);
  entry(to_queue ? "destination_queue" : "destination_exchange", binding.destination);
  entry("binding_key", binding.routing_key);
  entry("location", binding_location(binding));
  to.string("arguments");
  write_as_amqp10(to, amqp::Value::table(binding.arguments));
  to.end_map(mark);
}

}  // namespace

void get_bindings(const CallPtr& call) {
  BindingRecord wanted;
  if (!call->passes(read_binding_query(call->target.query, wanted)) || !check_ends(*call, wanted))
    return;
  with_bindings(call, wanted, [call](const SortedBindings& found) {
    std::string body;
    amqp10::Writer to(body);
    const amqp10::Writer::Mark mark = to.begin();
    for (const auto& [identity, binding] : found) write_binding(to, *binding);
    to.end_list(mark);
    call->answer(Status::kOk, body);
  });
}

void post_binding(const CallPtr& call) {
  BindingRecord binding;
  if (call->passes(read_binding(call->request.body, binding)) && check_ends(*call, binding))
    add_binding(call->client, binding, answer_with_nothing(call));
}

void remove_located_binding(const CallPtr& call) {
  BindingRecord wanted;
  std::string hash;
  if (!call->passes(read_binding_segment(call->target.segment, wanted, hash)) ||
      !check_ends(*call, wanted))
    return;
  if (hash.empty()) return remove_binding(call->client, wanted, answer_with_nothing(call));
  with_bindings(call, wanted, [call, hash](const SortedBindings& found) {
    for (const auto& [identity, binding] : found) {
      if (hash_of_arguments(binding->arguments) == hash)
        return remove_binding(call->client, *binding, answer_with_nothing(call));
    }
    call->answer(Status::kNoContent);
  });
}

}  // namespace coney::management_link
