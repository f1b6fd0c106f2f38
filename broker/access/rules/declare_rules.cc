#include "broker/access/rules/declare_rules.h"

#include <cassert>

#include "broker/access/login/principal.h"
#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declared_name.h"
#include "broker/model/arguments/exchange_arguments.h"
#include "broker/model/arguments/queue_arguments.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/model/exchange/exchange_type.h"
#include "broker/topology/catalog.h"
#include "broker/topology/event_access.h"

namespace coney {
namespace {

MaybeError error_of(const std::optional<ArgumentFault>& fault) {
  return fault ? MaybeError(from_fault(*fault)) : std::nullopt;
}

MaybeError check_not_reserved(const std::string& kind, const std::string& name) {
  if (!name.starts_with(kReservedPrefix)) return std::nullopt;
  return channel_error(ReplyCode::kAccessRefused,
                       kind + " name '" + name + "' contains reserved prefix 'amq.*'");
}

// A queue or an exchange that may send messages on to an exchange needs rights on both.
MaybeError check_forwarding(Requester& requester, const Question& reads_source,
                            const std::string* exchange) {
  if (!exchange) return std::nullopt;
  if (auto error = check_access(requester, reads_source)) return error;
  return check_access(requester, exchange_question(reads_source.vhost, Access::kWrite, *exchange));
}

// Takes from `existing` whatever RabbitMQ does not compare under its relaxed checks.
void relax_redeclaration(const QueueRecord& existing, QueueRecord& record) {
  amqp::Table arguments = existing.arguments;
  for (const char* key :
       {"x-dead-letter-exchange", "x-dead-letter-routing-key", "x-expires", "x-max-length",
        "x-max-length-bytes", "x-message-ttl", "x-single-active-consumer"}) {
    arguments.erase(key);
    if (const amqp::Value* value = record.arguments.find(key)) arguments.set(key, *value);
  }
  arguments.set("x-queue-type", amqp::Value::text(existing.type));
  record.arguments = std::move(arguments);
  record.type = existing.type;
  record.durable = existing.durable;
  record.auto_delete = existing.auto_delete;
}

// The type of a declare without x-queue-type is the vhost's, else the node's.
QueueDeclaration declaration_of(const Requester& requester, const QueueRecord& record) {
  QueueDeclaration declaration{record.vhost,     record.name,        record.durable,
                               record.exclusive, record.auto_delete, record.arguments};
  const Vhost* vhost = requester.catalog().find_vhost(record.vhost);
  assert(vhost);
  const std::string& own = vhost->record->default_queue_type;
  const auto type = parse_queue_type(own.empty() ? requester.config().default_queue_type : own);
  if (type) declaration.default_type = *type;
  return declaration;
}

}  // namespace

// ---- queues ----

MaybeError check_server_named_queue(const Requester& requester, const QueueRecord& record) {
  return error_of(check_server_named(declaration_of(requester, record)));
}

void complete_redeclared_queue(const Requester& requester, QueueRecord& record) {
  amqp::Table arguments = with_queue_type(declaration_of(requester, record));
  const amqp::Value* type = arguments.find("x-queue-type");
  if (type && type->as_string()) record.type = *type->as_string();
  record.arguments = std::move(arguments);
  if (!requester.config().has_relaxed_redeclaration) return;
  const CatalogQueue* existing =
      requester.catalog().find_vhost(record.vhost)->find_queue(record.name);
  if (existing && existing->record->type == "quorum" && record.type == "classic")
    relax_redeclaration(*existing->record, record);
}

MaybeError check_dead_letter_rights(Requester& requester, const QueueRecord& record) {
  const Question reads = queue_question(record.vhost, Access::kRead, record.name);
  return check_forwarding(requester, reads, dead_letter_exchange(record.arguments));
}

MaybeError check_new_queue(Requester& requester, QueueRecord& record, bool is_server_named) {
  if (auto error = is_server_named ? std::nullopt : check_not_reserved("queue", record.name))
    return error;
  const QueueDeclaration declaration = declaration_of(requester, record);
  if (auto error = error_of(check_dead_letter_exchange(declaration))) return error;
  if (auto error = check_dead_letter_rights(requester, record)) return error;
  auto checked = check_queue_arguments(declaration);
  if (!checked) return from_fault(checked.error());
  record.type = queue_type_name(checked->settings.type);
  record.arguments = std::move(checked->table);
  return std::nullopt;
}

MaybeError check_deletion_answer(const QueueAnswer& answer, std::string_view vhost,
                                 std::string_view name) {
  const bool is_in_use = answer.status == QueueStatus::kInUse;
  if (!is_in_use && answer.status != QueueStatus::kNotEmpty) return std::nullopt;
  return channel_error(ReplyCode::kPreconditionFailed,
                       queue_text(name, vhost) + (is_in_use ? " in use" : " not empty"));
}

// ---- exchanges ----

MaybeError check_exchange_declaration(Requester& requester, const ExchangeRecord& record,
                                      bool exists) {
  const ExchangeType* type = find_exchange_type(record.type);
  if (!type) return from_fault(unknown_exchange_type(record.type));
  if (auto error = check_not_default_exchange(record.name)) return error;
  const Question configures = exchange_question(record.vhost, Access::kConfigure, record.name);
  if (auto error = check_access(requester, configures); error || exists) return error;
  if (auto error = check_not_reserved("exchange", record.name)) return error;
  if (auto fault = check_alternate_exchange(record.vhost, record.name, record.arguments))
    return from_fault(*fault);
  const Question reads = exchange_question(record.vhost, Access::kRead, record.name);
  if (auto error = check_forwarding(requester, reads, alternate_exchange(record.arguments)))
    return error;
  return error_of(check_exchange_declare(*type, record.arguments));
}

MaybeError check_exchange_deletion(Requester& requester, std::string_view vhost,
                                   std::string_view name) {
  if (auto error = check_not_default_exchange(name)) return error;
  if (name.starts_with(kReservedPrefix)) {
    std::string text("deletion of system exchange '");
    text.append(name).append("' in vhost '").append(vhost).append("' not allowed");
    return channel_error(ReplyCode::kAccessRefused, std::move(text));
  }
  return check_access(requester, exchange_question(vhost, Access::kConfigure, name));
}

// ---- bindings ----

MaybeError check_unbind(Requester& requester, const BindingRecord& binding) {
  const bool to_queue = binding.destination_kind == DestinationKind::kQueue;
  const auto question = to_queue ? queue_question : exchange_question;
  if (auto error =
          check_access(requester, question(binding.vhost, Access::kWrite, binding.destination)))
    return error;
  if (auto error = to_queue ? std::nullopt : check_not_default_exchange(binding.destination))
    return error;
  if (auto error = check_not_default_exchange(binding.source)) return error;
  return check_access(requester, exchange_question(binding.vhost, Access::kRead, binding.source));
}

// Shovels and federation links of this broker have no user. Their parameters are checked instead.
MaybeError check_bind(Requester& requester, const BindingRecord& binding) {
  if (auto error = check_unbind(requester, binding)) return error;
  if (requester.is_trusted() ||
      !is_closed_event_exchange(binding.source, requester.principal().tags(requester.catalog()),
                                requester.config()))
    return std::nullopt;
  return permission_error("read access to " + exchange_text(binding.source, binding.vhost) +
                          " refused for user '" + requester.user() +
                          "': reading events requires the monitoring or administrator tag");
}

MaybeError check_topic_permit(Requester& requester, const BindingRecord& binding,
                              std::optional<bool>& permit) {
  if (!requester.principal().rights) return std::nullopt;
  permit = false;
  const Vhost* vhost = requester.catalog().find_vhost(binding.vhost);
  const Exchange* source = vhost ? vhost->find_exchange(binding.source) : nullptr;
  if (!source || source->record->type != "topic") return std::nullopt;
  MaybeError error = check_access(requester, topic_question(requester, binding.vhost, Access::kRead,
                                                            binding.source, binding.routing_key));
  permit = !error;
  return error;
}

}  // namespace coney
