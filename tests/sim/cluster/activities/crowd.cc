#include "tests/sim/cluster/activities/crowd.h"

#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

using amqp::Value;

struct SharedQueue {
  std::string name;
  bool is_auto_delete = false;
  amqp::Table arguments{};
};

std::vector<SharedQueue> shared_queues() {
  const Value quorum = Value::text("quorum");
  return {
      {"crowd.plain"},
      {"crowd.fleeting", true},
      {"crowd.mirrored"},
      {"crowd.mirrored.fleeting", true},
      {"crowd.mirrored.expiring", false, {{"x-expires", Value::int64(50)}}},
      {"crowd.quorum", false, {{"x-queue-type", quorum}}},
      {"crowd.stream", false, {{"x-queue-type", Value::text("stream")}}},
      {"crowd.single",
       false,
       {{"x-queue-type", quorum}, {"x-single-active-consumer", Value::boolean(true)}}},
      {"crowd.dying",
       false,
       {{"x-message-ttl", Value::int64(5)},
        {"x-dead-letter-exchange", Value::text("")},
        {"x-dead-letter-routing-key", Value::text("crowd.quorum")}}},
  };
}

class CrowdMember {
 public:
  CrowdMember(Node& node, Dice& dice)
      : client_(node),
        dice_(dice),
        in_transactions_(dice.one_in(4)),
        shares_connection_(dice.one_in(3)) {
    client_.when_confirmed = [](std::uint64_t, bool, bool) {};
    client_.on_delivery = [this](const Delivery& delivery) {
      if (!dice_.one_in(10)) client_.send(amqp::BasicAck{delivery.tag});
    };
    in_transactions_ ? void(client_.call<amqp::TxSelectOk>(amqp::TxSelect{}))
                     : void(client_.call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{}));
    client_.call<amqp::BasicQosOk>(amqp::BasicQos{.prefetch_count = 10});
  }

  void act(const SharedQueue& kind) {
    const std::uint64_t choice = dice_.below(20);
    if (shares_connection_) act_aside(kind);
    if (choice < 5) return declare(kind);
    if (choice < 10) return publish(kind);
    if (choice < 13) return consume(kind);
    if (choice < 15) return cancel();
    if (choice < 17) return remove(kind);
    if (kind.name == "crowd.stream" || kind.name == "crowd.single") return;
    if (choice == 17) return void(client_.call<amqp::QueuePurgeOk>(amqp::QueuePurge{0, kind.name}));
    if (const auto got = client_.get(kind.name, false)) {
      client_.send(amqp::BasicNack{got->tag, false, dice_.one_in(2)});
    }
  }
  void rest(Time time) { client_.serve(now() + time); }
  void finish() { client_.await_side_channels(); }

 private:
  static amqp::QueueDeclare declaration(const SharedQueue& kind, std::string_view arguments) {
    return {.queue = kind.name,
            .durable = true,
            .auto_delete = kind.is_auto_delete,
            .arguments = arguments};
  }
  void act_aside(const SharedQueue& kind) {
    if (dice_.one_in(8)) return client_.call_aside(amqp::QueueDelete{.queue = kind.name});
    client_.call_aside(declaration(kind, encoded(kind.arguments)));
  }
  void declare(const SharedQueue& kind) {
    client_.call<amqp::QueueDeclareOk>(declaration(kind, encoded(kind.arguments)));
    if (dice_.one_in(2))
      client_.call<amqp::QueueBindOk>(amqp::QueueBind{0, kind.name, "amq.fanout"});
  }
  void publish(const SharedQueue& kind) {
    const amqp::BasicPublish method{0, pick(dice_, {"", "amq.fanout"}), kind.name};
    for (std::uint64_t n = dice_.between(1, 4); n != 0; --n) {
      client_.publish(method, {.delivery_mode = 2}, "m");
    }
    if (in_transactions_) client_.call<amqp::TxCommitOk>(amqp::TxCommit{});
  }
  void consume(const SharedQueue& kind) {
    tags_.push_back(fresh_name(dice_, "c"));
    client_.call<amqp::BasicConsumeOk>(
        amqp::BasicConsume{.queue = kind.name, .consumer_tag = tags_.back()});
  }
  void cancel() {
    for (const std::string& tag : std::exchange(tags_, {})) {
      client_.call<amqp::BasicCancelOk>(amqp::BasicCancel{tag});
    }
  }
  void remove(const SharedQueue& kind) {
    const bool has_conditions = kind.arguments.find("x-queue-type") == nullptr;
    client_.call<amqp::QueueDeleteOk>(
        amqp::QueueDelete{.queue = kind.name,
                          .if_unused = has_conditions && dice_.one_in(4),
                          .if_empty = has_conditions && dice_.one_in(4)});
  }

  Client client_;
  Dice& dice_;
  const bool in_transactions_, shares_connection_;
  std::vector<std::string> tags_;
};

// Other members cause 404 by their deletions, and 406 by using a queue that is to be deleted.
void be_member(World& world, Node& node, const std::vector<SharedQueue>& kinds, Dice dice) {
  const Time pause = pick<Time>(dice, {1ms, 20ms, 300ms});
  for (int left = 60; left > 0; --left) {
    const Time began = now();
    try {
      CrowdMember member(node, dice);
      for (; left > 0 && now() < world.busy_until && !dice.one_in(20); --left) {
        member.act(pick(dice, kinds));
        member.rest(os::draw(dice, 0s, pause));
      }
      member.finish();
    } catch (const Closed& closed) {
      if (closed.code != 404 && closed.code != 406) world.judge(closed, began, nullptr);
      if (closed.code == 0) sleep(200ms);
    }
    if (now() >= world.busy_until) return;
  }
}

}  // namespace

void be_a_crowd(World& world, Dice& dice) {
  const std::vector<SharedQueue> all = shared_queues();
  const std::vector<SharedQueue> kinds{pick(dice, all), pick(dice, all)};
  note("a crowd uses {} and {}", kinds[0].name, kinds[1].name);
  std::vector<os::Thread*> members;
  for (std::size_t n = 0; n != 4; ++n) {
    const auto work = [&, &node = pick(dice, world.nodes), own = Dice(dice.next())] {
      be_member(world, node, kinds, own);
    };
    members.push_back(&World::start_thread("member", work));
  }
  sleep(os::draw(dice, 0s, pick<Time>(dice, {10ms, 1s})));
  world.any_node(dice).control({"set_policy", "crowd", "^crowd.mirrored", R"({"ha-mode":"all"})"});
  for (os::Thread* member : members) World::join(*member);
}

}  // namespace coney::sim::cluster
