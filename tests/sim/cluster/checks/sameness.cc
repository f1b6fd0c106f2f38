// Guarantee 11: one random program runs on a queue through two nodes of the cluster, and on a node
// that is alone. The clients must see the same.

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>

#include "tests/sim/cluster/checks/hand_over.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

using Lines = std::vector<std::string>;

std::string describe(const Delivery& delivery) {
  std::string text = fmt::format("{} as {} to '{}'{}", delivery.body, delivery.tag,
                                 delivery.consumer, delivery.redelivered ? " redelivered" : "");
  for (const auto& [key, value] : delivery.headers()) {
    if (const auto number = value.as_integer()) text += fmt::format(" {}={}", key, *number);
    if (const std::string* word = value.as_string()) text += fmt::format(" {}={}", key, *word);
  }
  return text;
}

// A client that writes down what it sees, and connects again after an error.
class Witness {
 public:
  Witness(Node& node, const Queue& queue, const Plan& plan)
      : node_(node),
        queue_(queue),
        may_be_evicted_(plan.storage.most_cached != StorageOptions().most_cached) {}

  // Both sides get dice in the same state.
  std::string act(Dice& dice, int number, Witness& other);
  void listen(Time until);
  Lines take_lines() { return std::exchange(lines_, {}); }

 private:
  Client& client();
  void take(const Delivery& delivery);
  std::string operate(Dice& dice, int number, Witness& other);
  std::string subscribe_and_publish(Dice& dice, int number, Witness& other);
  std::string publish(Dice& dice, int number, bool has_lowest_priority = false);
  std::string subscribe(Dice& dice, int number);
  std::string settle(Dice& dice);
  void closed(const Closed& reason);

  Node& node_;
  const Queue& queue_;
  const bool may_be_evicted_;  // Even a short queue may be on disk, at other times on each node.
  std::optional<Client> client_;
  std::vector<std::uint64_t> unsettled_;
  std::vector<std::string> consumers_;
  std::map<std::uint64_t, std::optional<bool>> confirms_;  // By the number of the publish.
  bool has_expiring_ = false;                              // It has published such messages.
  Lines lines_;
};

Client& Witness::client() {
  if (client_) return *client_;
  client_.emplace(node_);
  client_->on_delivery = std::bind_front(&Witness::take, this);
  client_->on_return = [this](const Delivery& message) {
    lines_.push_back(message.body + " returns");
  };
  client_->when_confirmed = [this](std::uint64_t number, bool multiple, bool is_ack) {
    trace(Verbosity::kMessages, "{} has answered publish {}", node_.name(), number);
    for (auto& [each, confirm] : confirms_) {
      if (!confirm && (multiple ? each <= number : each == number)) confirm = is_ack;
    }
  };
  client_->call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
  return *client_;
}

void Witness::take(const Delivery& delivery) {
  lines_.push_back(describe(delivery));
  trace(Verbosity::kMessages, "{} has delivered {}", node_.name(), lines_.back());
  unsettled_.push_back(delivery.tag);
}

void Witness::closed(const Closed& reason) {
  lines_.push_back(fmt::format("closed with {} {}", reason.code, reason.text));
  client_.reset();
  unsettled_.clear();
  consumers_.clear();
  confirms_.clear();
}

void Witness::listen(Time until) try {
  client().serve(until);
  if (std::exchange(client().was_cancelled, false)) lines_.emplace_back("cancelled");
} catch (const Closed& reason) {
  closed(reason);
}

std::string Witness::publish(Dice& dice, int number, bool has_lowest_priority) {
  amqp::PropertyList properties{.delivery_mode = 2};
  if (dice.one_in(3)) properties.priority = dice.below(6);
  if (has_lowest_priority) properties.priority = 0;
  if (dice.one_in(3)) properties.expiration = pick(dice, {"0", "1310"});
  has_expiring_ |= properties.expiration.has_value();
  const std::string headers =
      encoded({{"x-deduplication-header", amqp::Value::text(pick(dice, {"a", "b", "c"}))}});
  if (dice.one_in(2)) properties.headers = headers;
  int count = pick(dice, {1, 1, 1, 2, 4});
  // A message that expires at once counts towards the limit until its dead letter is confirmed,
  // which may be before or after the next message arrives.
  const bool expires = properties.expiration == "0" || queue_.settings.number("message-ttl") == 0;
  const bool is_limited =
      queue_.settings.has("max-length") || queue_.settings.has("max-length-bytes");
  if (expires && is_limited && queue_.settings.keeps_dead_letters()) count = 1;
  for (int n = 0; n != count; ++n) {
    const amqp::BasicPublish method{.routing_key = queue_.name, .mandatory = true};
    confirms_[client().publish(method, properties, fmt::format("m{:02}.{}", number, n))];
  }
  const auto is_answered = [](const auto& each) { return each.second.has_value(); };
  client().serve(now() + 500ms, [&] { return std::ranges::all_of(confirms_, is_answered); });
  for (const auto& [each, is_ack] : std::exchange(confirms_, {})) {
    lines_.push_back(fmt::format("{} of {}", !is_ack ? "nothing" : *is_ack ? "ack" : "nack", each));
  }
  return fmt::format("publish {} of m{:02}, priority {}, expiration {}", count, number,
                     properties.priority.value_or(0), properties.expiration.value_or("none"));
}

std::string Witness::subscribe(Dice& dice, int number) {
  // Two consumers of a stream both get a message, and the order between them is open.
  if (queue_.is_stream() && !consumers_.empty()) return "nothing";
  const auto prefetch = static_cast<std::uint16_t>(dice.between(1, 3));
  const std::string tag = consumers_.emplace_back(fmt::format("c{}", number));
  client().call<amqp::BasicQosOk>(amqp::BasicQos{.prefetch_count = prefetch});
  amqp::Table table;
  if (queue_.is_stream()) {
    table.set("x-stream-offset", amqp::Value::text(pick(dice, {"first", "last", "next"})));
  } else if (dice.one_in(4)) {
    table.set("x-priority", amqp::Value::int64(1));
  }
  const std::string arguments = encoded(table);
  client().call<amqp::BasicConsumeOk>(
      amqp::BasicConsume{.queue = queue_.name, .consumer_tag = tag, .arguments = arguments});
  return fmt::format("consume as {}, prefetch {}, {}", tag, prefetch, to_json(table));
}

// A consumer takes its turn from the moment at which its client has read consume-ok.
std::string Witness::subscribe_and_publish(Dice& dice, int number, Witness& other) {
  Witness& publisher = dice.one_in(2) ? other : *this;
  publisher.client();
  std::string first = subscribe(dice, number);
  // A quorum queue commits before its first deliveries, and only then finds expired ones behind
  // them.
  const bool may_expire =
      queue_.settings.has("message-ttl") || has_expiring_ || other.has_expiring_;
  if (number != 1 && may_expire && queue_.settings.type == QueueType::kQuorum) return first;
  // A slow declare delays the expiry, which may then fall on either side of a delayed retry.
  if (number == 1 && queue_.settings.has("delayed-retry-type")) return first;
  try {
    // On any node, a higher priority passes the messages that are being read from disk.
    return fmt::format("{}, and at once {}", first,
                       publisher.publish(dice, number, may_be_evicted_));
  } catch (const Closed& reason) {
    publisher.closed(reason);
    return first;
  }
}

std::string Witness::settle(Dice& dice) {
  if (unsettled_.empty()) return "nothing";
  const std::uint64_t tag = pick(dice, unsettled_), way = dice.below(4);
  std::erase(unsettled_, tag);
  if (way == 0) client().send(amqp::BasicAck{tag});
  if (way == 1) client().send(amqp::BasicNack{tag, false, true});
  if (way >= 2) client().send(amqp::BasicReject{tag, way == 2});
  return fmt::format("{} {}", std::array{"ack", "requeue", "fail", "reject"}[way], tag);
}

std::string Witness::operate(Dice& dice, int number, Witness& other) {
  if (number == 1) {
    declare(client(), queue_);
    return "declare, and " + subscribe_and_publish(dice, number, other);
  }
  const std::uint64_t choice = dice.below(20);
  if (choice < 7) return publish(dice, number);
  if (choice < 12) return settle(dice);
  if (choice == 12 && dice.one_in(2)) return subscribe(dice, number);
  if (choice == 12 || choice == 13) return subscribe_and_publish(dice, number, other);
  if (choice < 16) {
    const std::string name = choice == 14 ? queue_.name : queue_.name + ".dead";
    // A queue with a single active consumer may close the channel; see the close below.
    if (choice == 14 && consumers_.size() >= 2 && queue_.settings.has("single-active-consumer"))
      return "nothing";
    const bool no_ack = dice.one_in(3);
    const std::optional<Delivery> got = client().get(name, no_ack);
    got ? take(*got) : void(lines_.emplace_back("empty"));
    if (got && no_ack) unsettled_.pop_back();
    return fmt::format("get from {}{}", name, no_ack ? " without ack" : "");
  }
  if (choice == 16 && !consumers_.empty()) {
    client().call<amqp::BasicCancelOk>(amqp::BasicCancel{consumers_.back()});
    consumers_.pop_back();
    return "cancel";
  }
  if (choice == 17 && dice.one_in(2)) {
    const auto purged = client().call<amqp::QueuePurgeOk>(amqp::QueuePurge{.queue = queue_.name});
    lines_.push_back(fmt::format("{} purged", purged.message_count));
    return "purge";
  }
  if (choice == 19 && dice.one_in(4)) {
    unsettled_.clear();
    client().call<amqp::BasicRecoverOk>(amqp::BasicRecover{true});
    return "recover";
  }
  // A closing channel's consumers leave one by one. In a cluster the later ones may be sent
  // messages meanwhile, which are flagged if they come back out of order.
  if (choice == 18 && dice.one_in(2) && consumers_.size() < 2) {
    client().close();
    throw Closed{200, "by itself"};
  }
  const auto counts = client().call<amqp::QueueDeclareOk>(
      amqp::QueueDeclare{.queue = queue_.name, .passive = true});
  lines_.push_back(
      fmt::format("{} messages, {} consumers", counts.message_count, counts.consumer_count));
  return "declare passively";
}

std::string Witness::act(Dice& dice, int number, Witness& other) try {
  std::string operation = operate(dice, number, other);
  client().serve(now());
  return operation;
} catch (const Closed& reason) {
  closed(reason);
  return "an operation that closes the channel";
}

void prepare(Node& node, const Queue& queue) {
  if (!queue.settings.policy.empty()) apply_policy(node, queue.name, queue.settings.policy);
  Client client(node);
  const std::string exchange = "dead." + queue.name, target = queue.name + ".dead";
  client.call<amqp::ExchangeDeclareOk>(
      amqp::ExchangeDeclare{.exchange = exchange, .type = "fanout"});
  client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = target, .durable = true});
  client.call<amqp::QueueBindOk>(amqp::QueueBind{0, target, exchange});
  client.close();
}

Queue draw_queue(Dice& dice, const Plan& plan) {
  using enum QueueType;
  const QueueType type =
      pick(dice, {kClassic, kClassic, kClassic, kClassic, kQuorum, kQuorum, kQuorum, kStream});
  Queue queue{fresh_name(dice, "same"), {type}};
  const Odds odds{15, plan.common_key, plan.rule_percent};
  const bool by_policy = dice.one_in(3);
  queue.settings.arguments = draw_arguments(dice, type, queue.name, by_policy ? Odds{} : odds);
  if (by_policy) queue.settings.policy = draw_policy(dice, type, queue.name, odds);
  if (type == kClassic && dice.one_in(2)) draw_mirroring(dice, plan.nodes, queue.settings.policy);
  // Retention deletes whole segments, and where these end depends on the timing.
  for (const std::string key : {"max-age", "max-length-bytes"}) {
    if (type != kStream) break;
    queue.settings.arguments.erase("x-" + key);
    queue.settings.policy.erase(key);
  }
  // Within a step, a rate would make the answers depend on the timing.
  queue.settings.arguments.erase("x-delivery-rate");
  queue.settings.policy.erase("delivery-rate");
  // A duplicate counts towards the length of a replicated queue until it is committed.
  if (queue.settings.has("overflow")) queue.settings.arguments.erase("x-message-deduplication");
  return queue;
}

// Each operation has a second of its own, so that its effects are complete before the next.
// Returns what was done and seen in each second. The order in which a client hears of a confirm and
// of a delivery is open. The program ends early when an operation is so slow that its messages
// may expire in another second, as happens to a declare on slow disks under load.
Lines run_program(std::array<Node*, 2> nodes, const Queue& queue, const Plan& plan, Dice dice,
                  Time start) {
  const int operations = pick(dice, {2, 2, 40});  // Much happens in the first moments of a queue.
  Lines program;
  std::array<Witness, 2> witnesses{Witness(*nodes[0], queue, plan),
                                   Witness(*nodes[1], queue, plan)};
  for (int number = 1; number <= operations; ++number) {
    sleep(start + number * 1s - now());
    const std::uint64_t actor = dice.below(2);
    Dice own(dice.next());
    std::string line = fmt::format("client {}: {}", actor,
                                   witnesses[actor].act(own, number, witnesses[1 - actor]));
    if (now() > start + number * 1s + 550ms) break;
    for (Witness& witness : witnesses) {
      witness.listen(start + number * 1s + 900ms);
      Lines seen = witness.take_lines();
      std::stable_partition(seen.begin(), seen.end(),
                            [](const std::string& each) { return each.starts_with("m"); });
      line += fmt::format(" -> [{}]", fmt::join(seen, "; "));
    }
    program.push_back(std::move(line));
  }
  return program;
}

// All comparisons of a run share it.
Node& single_node(World& world) {
  if (!world.single_node) {
    world.single_node.emplace("alone", world.plan.configuration, world.plan.storage).start();
  }
  Node& node = *world.single_node;
  if (!becomes_true(10s, [&] { return node.is_up(); })) violate(11, "a single node does not start");
  return node;
}

void compare_with_one_node(World& world, Dice& dice) {
  const Queue queue = draw_queue(dice, world.plan);
  note("compares {}: arguments {}, policy {}", queue.name, to_json(queue.settings.arguments),
       to_json(queue.settings.policy));
  Node& single = single_node(world);
  const std::array nodes{&pick(dice, world.nodes), &pick(dice, world.nodes)};
  prepare(single, queue);
  prepare(world.any_node(dice), queue);
  const Time start = now() + 100ms;
  Lines expected;
  os::Thread& other = World::start_thread("single node's clients", [&] {
    expected = run_program({&single, &single}, queue, world.plan, dice, start);
  });
  const Lines actual = run_program(nodes, queue, world.plan, dice, start);
  World::join(other);
  const auto [first, second] = std::ranges::mismatch(expected, actual);
  if (first == expected.end() || second == actual.end()) return;
  // Under a flood an operation's effects can take longer than its second.
  const Time differs_at = start + (first - expected.begin() + 1) * 1s;
  if (world.flooded.first_held() < differs_at + 1s && world.flooded.last_held() > start) return;
  if (world.slow_confirm_at > differs_at - 1s) return;  // Ordinary publishers can saturate it too.
  for (auto line = expected.begin(); line != first; ++line) note("{}", *line);
  violate(11, "one node: {}; the cluster: {}", *first, *second);
}

constexpr Activity kComparisons[] = {{"compare with one node", 6, 0, compare_with_one_node},
                                     {"hand over in order", 1, 0, hand_over_in_order}};

}  // namespace

std::span<const Activity> comparison_activities() {
  return kComparisons;
}

}  // namespace coney::sim::cluster
