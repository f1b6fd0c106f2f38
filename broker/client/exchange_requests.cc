#include "broker/client/exchange_requests.h"

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declare_rules.h"
#include "broker/model/arguments/equivalence.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/model/message/direct_reply.h"
#include "broker/shard/history_replay.h"

namespace coney {

// ---- exchanges ----

void declare_exchange(ClientScope& client, ExchangeRecord record, const ThenDone& then) {
  const Exchange* existing =
      client.requests().is_joining() ? nullptr : client.vhost().find_exchange(record.name);
  if (!client.passes(check_exchange_declaration(client, record, existing != nullptr))) return;
  if (!existing)
    return client.command(DeclareExchange{std::move(record)}, [then](bool) { then(); });
  if (auto fault = check_exchange_equivalence(*existing->record, record))
    return client.fail(*fault);
  then();
}

void declare_exchange_passively(ClientScope& client, const std::string& name,
                                const ThenDone& then) {
  const Question question = exchange_question(client.vhost_name(), Access::kRead, name);
  if (client.requests().put_off() || !client.passes(check_not_default_exchange(name)) ||
      !client.passes(check_any_access(client, question)))
    return;
  if (client.vhost().find_exchange(name)) return then();
  client.fail(
      channel_error(ReplyCode::kNotFound, "no " + exchange_text(name, client.vhost_name())));
}

void delete_exchange(ClientScope& client, std::string name, bool if_unused, const ThenDone& then) {
  client.command(DeleteExchange{client.vhost_name(), std::move(name), if_unused},
                 [then](bool) { then(); });
}

// ---- bindings ----

namespace {

bool check_destination(ClientScope& client, const BindingRecord& binding) {
  if (binding.destination_kind != DestinationKind::kQueue) return true;
  if (is_direct_reply_address(binding.destination)) {
    client.fail(channel_error(ReplyCode::kAccessRefused,
                              "cannot bind or unbind to a volatile (direct reply-to) queue"));
    return false;
  }
  const CatalogQueue* queue = client.vhost().find_queue(binding.destination);
  if (!queue || queue->id.valid()) return true;
  client.fail_without_home(*queue);
  return false;
}

// `Command` is Bind or Unbind.
template <typename Command>
void change_binding(ClientScope& client, const BindingRecord& binding,
                    const std::function<void(bool existed)>& then) {
  if (!check_destination(client, binding)) return;
  // The question for a backend depends on the type of the source, which a command may yet declare.
  if (client.principal().rights && !client.vhost().find_exchange(binding.source) &&
      client.requests().put_off())
    return;
  client.command(Command{.record = binding, .by = client.id().connection}, then);
}

void after_history(ClientScope& client, const BindingRecord& binding, const ThenDone& then) {
  const Exchange* source = client.vhost().find_exchange(binding.source);
  if (!source || !source->has_queue_for(QueuePurpose::kHistory)) return then();
  Shard& shard = client.shard();
  const QueueId nobody{shard.id(), 0, 0};
  client.requests().await_answer(nobody, [then](QueueAnswer&) { then(); });
  replay_history(shard, binding, [&shard, nobody, caller = client.id().connection] {
    shard.post(shard.id(), QueueAnswerMail{caller, nobody, {}});
  });
}

}  // namespace

void add_binding(ClientScope& client, const BindingRecord& binding, const ThenDone& then) {
  change_binding<Bind>(client, binding, [&client, binding, then](bool existed) {
    existed ? then() : after_history(client, binding, then);
  });
}

void remove_binding(ClientScope& client, const BindingRecord& binding, const ThenDone& then) {
  change_binding<Unbind>(client, binding, [then](bool) { then(); });
}

}  // namespace coney
