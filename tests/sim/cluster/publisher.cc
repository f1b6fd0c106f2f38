#include "tests/sim/cluster/publisher.h"

namespace coney::sim::cluster {
namespace {

amqp::Table headers_of(MessageId id, const Message& message) {
  amqp::Table headers;
  if (message.is_relayed) headers.set("x-delay", amqp::Value::int64(1310));
  if (!message.has_headers) return headers;
  headers.set("x-stream-filter-value", amqp::Value::text(filter_value_of(id)));
  headers.set("x-deduplication-header", amqp::Value::text(std::to_string(id)));
  return headers;
}

}  // namespace

Publisher::Publisher(World& world, Client& client, Mode mode)
    : world_(world), client_(client), number_(world.ledger.new_publisher()) {
  client.when_confirmed = std::bind_front(&Publisher::take_confirm, this);
  client.on_return = [&ledger = world.ledger](const Delivery& returned) {
    ledger.returned(ledger.id_of(returned));
  };
  if (mode == Mode::kTransactions) client.call<amqp::TxSelectOk>(amqp::TxSelect{});
  if (mode == Mode::kConfirmed) client.call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
}

MessageId Publisher::publish(const Route& route, Message message, bool mandatory) {
  message.queues = route.queues;
  message.is_relayed = route.is_relayed;
  message.publisher = number_;
  amqp::PropertyList properties{.delivery_mode = message.is_persistent ? 2 : 1};
  if (message.priority != 0) properties.priority = message.priority;
  const std::string expiration = std::to_string(message.expires ? 390 : kOutOfReach);
  if (message.expires || number_ % 8 == 0) properties.expiration = expiration;
  const MessageId id = world_.ledger.add(std::move(message));
  const std::string headers = encoded(headers_of(id, world_.ledger[id]));
  if (!headers.empty()) properties.headers = headers;
  trace(Verbosity::kMessages, "message {} goes to '{}' '{}' at {}", id, route.exchange, route.key,
        client_.node().name());
  const std::string key = route.numbers_keys ? fmt::format("{}.{}", route.key, id) : route.key;
  const amqp::BasicPublish method{0, route.exchange, key, mandatory};
  unanswered_[client_.publish(method, properties, world_.ledger.body_of(id))] = id;
  return id;
}

void Publisher::take_confirm(std::uint64_t number, bool multiple, bool is_ack) {
  const auto last = unanswered_.upper_bound(number);
  const auto first = multiple ? unanswered_.begin() : unanswered_.find(number);
  if (first == unanswered_.end()) violate(1, "publish {} is answered twice", number);
  for (auto each = first; each != last; ++each) {
    is_ack ? world_.ledger.confirmed(each->second) : world_.ledger.refused(each->second);
  }
  unanswered_.erase(first, last);
}

void Publisher::await_confirms(std::size_t most) {
  const Time began = now();
  while (!client_.serve(now() + 1s, [&] { return unanswered() <= most; })) {
    if (now() < began + 10s || !world_.is_calm_since(now() - 2s)) continue;
    const MessageId id = unanswered_.begin()->second;
    const std::vector<Queue*>& queues = world_.ledger[id].queues;
    violate(7, "{} does not confirm message {} for {}", client_.node().name(), id,
            queues.empty() ? "a new queue" : queues.front()->name);
  }
}

void Publisher::commit() {
  client_.call<amqp::TxCommitOk>(amqp::TxCommit{});
  for (const auto& [number, id] : std::exchange(unanswered_, {})) world_.ledger.confirmed(id);
}

void Publisher::roll_back() {
  client_.call<amqp::TxRollbackOk>(amqp::TxRollback{});
  for (const auto& [number, id] : std::exchange(unanswered_, {})) {
    for (Queue* queue : world_.ledger[id].queues) queue->copies[id].removed_at = {};
  }
}

}  // namespace coney::sim::cluster
