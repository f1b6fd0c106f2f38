#include "broker/model/policy/effective_settings.h"

#include <algorithm>
#include <optional>

#include "broker/model/arguments/exchange_arguments.h"
#include "broker/model/arguments/queue_argument_table.h"
#include "broker/model/arguments/value_check.h"
#include "broker/model/policy/effective_value.h"

namespace coney {
namespace {

using amqp::Table;
using amqp::Value;

// Policies take longer times than arguments do.
void apply_limit(std::optional<std::int64_t>& milliseconds) {
  if (milliseconds) milliseconds = std::min(*milliseconds, kMaxMilliseconds);
}

}  // namespace

QueueSettings effective_settings(QueueType type, const Table& arguments,
                                 const PolicyMatch& policies) {
  QueueSettings settings{.type = type};
  const bool has_policy = policies != PolicyMatch{};
  for (const QueueArgumentRow& row : queue_argument_rows()) {
    if (!row.store) continue;
    const Value* value = valid_argument(row, type, arguments);
    const PolicyKey* key = has_policy ? find_policy_key_of_argument(row.key) : nullptr;
    if (key) value = choose_value(*key, value, policies).value;
    if (value) row.store(settings, *value);
  }
  if (has_policy && type == QueueType::kClassic) {
    settings.mirrored = choose_value(*find_policy_key("ha-mode"), nullptr, policies).value;
  }
  if (type != QueueType::kStream) settings.deduplication = deduplication_of(arguments);
  apply_limit(settings.message_ttl);
  apply_limit(settings.expires);
  apply_limit(settings.consumer_timeout);
  return settings;
}

std::string effective_alternate(const ExchangeRecord& exchange, const PolicyMatch& policies) {
  if (const std::string* name = alternate_exchange(exchange.arguments)) return *name;
  // Otherwise a policy would hand the events of all vhosts to whoever may read the alternate.
  if (exchange.name == "amq.rabbitmq.event") return {};
  const Value* value =
      policies.user ? policies.user->definition.find(kAlternateExchangeKey) : nullptr;
  return value && value->as_string() ? *value->as_string() : std::string();
}

}  // namespace coney
