#include "tests/sim/cluster/publisher.h"

namespace coney::sim::cluster {

Publisher::Publisher(World& world, Session& session, Mode mode)
    : world_(world), session_(session), number_(world.ledger.new_publisher()) {
  session.listen_to_publishes(std::bind_front(&Publisher::take_confirm, this),
                              [&ledger = world.ledger](const Received& returned) {
                                ledger.returned(ledger.id_of(returned));
                              });
  if (mode == Mode::kTransactions) session.begin_transactions();
  if (mode == Mode::kConfirmed) session.begin_confirms();
}

// Some groups are much larger than others.
void Publisher::label(Message& message, Outgoing& outgoing) {
  message.group = static_cast<unsigned>(dice_.below(dice_.one_in(4) ? 3 : 40));
  if (message.group != 0)
    outgoing.labels = {{"x-group", std::to_string(message.group)},
                       {"x-half", std::to_string(message.group % 20)}};
  const auto is_lasting = [](const Queue* queue) { return queue->name.starts_with("q"); };
  if (!dice_.one_in(number_ % 2 == 0 ? 2 : 30) || !std::ranges::all_of(message.queues, is_lasting))
    return;
  const Time delay = os::draw(dice_, 0s, std::min<Time>(world_.busy_until - now(), 8s));
  const std::int64_t time = (os::this_machine().wall_clock() + delay) / 1ms + 1;
  message.due_at = time * 1ms;
  message.has_standard_time = dynamic_cast<Client*>(&session_) && dice_.one_in(2);
  if (message.has_standard_time) return void(outgoing.delivery_time = time);
  outgoing.labels.emplace_back("x-due", std::to_string(time));
}

MessageId Publisher::publish(const Route& route, Message message, bool mandatory) {
  message.queues = route.queues;
  message.is_relayed = route.is_relayed;
  message.publisher = number_;
  Outgoing outgoing{.exchange = route.exchange,
                    .is_persistent = message.is_persistent,
                    .is_mandatory = mandatory,
                    .priority = message.priority};
  if (message.expires || number_ % 8 == 0) {
    outgoing.time_to_live_ms = message.expires ? 390 : kOutOfReach;
  }
  if (message.is_relayed) outgoing.delay_ms = 1310;
  if (world_.plan.rule_percent != 0 && now() < world_.busy_until && session_.sends_headers())
    label(message, outgoing);
  const MessageId id = world_.ledger.add(std::move(message));
  if (world_.ledger[id].has_headers) {
    outgoing.filter_value = filter_value_of(id);
    outgoing.deduplication_key = std::to_string(id);
  }
  trace(Verbosity::kMessages, "message {} goes to '{}' '{}' at {}", id, route.exchange, route.key,
        session_.node().name());
  const std::string key = route.numbers_keys ? fmt::format("{}.{}", route.key, id) : route.key;
  const std::string body = world_.ledger.body_of(id);
  outgoing.key = key;
  outgoing.body = body;
  unanswered_[session_.publish(outgoing)] = id;
  return id;
}

void Publisher::take_confirm(std::uint64_t number, bool includes_earlier, bool is_accepted) {
  const auto last = unanswered_.upper_bound(number);
  const auto first = includes_earlier ? unanswered_.begin() : unanswered_.find(number);
  if (!unanswered_.contains(number)) violate(1, "publish {} is answered twice", number);
  for (auto each = first; each != last; ++each) {
    is_accepted ? world_.ledger.confirmed(each->second) : world_.ledger.refused(each->second);
  }
  unanswered_.erase(first, last);
}

void Publisher::await_confirms(std::size_t most) {
  const Time began = now();
  while (!session_.serve(now() + 1s, [&] { return unanswered() <= most; })) {
    if (now() < began + 10s || !world_.is_calm_since(now() - 2s)) continue;
    const MessageId id = unanswered_.begin()->second;
    const std::vector<Queue*>& queues = world_.ledger[id].queues;
    violate(7, "{} does not confirm message {} for {}", session_.node().name(), id,
            queues.empty() ? "a new queue" : queues.front()->name);
  }
}

void Publisher::commit() {
  session_.commit();
  for (const auto& [number, id] : std::exchange(unanswered_, {})) world_.ledger.confirmed(id);
}

void Publisher::roll_back() {
  session_.roll_back();
  for (const auto& [number, id] : std::exchange(unanswered_, {})) {
    for (Queue* queue : world_.ledger[id].queues) queue->copies[id].removed_at = {};
  }
}

}  // namespace coney::sim::cluster
