// A minority of the nodes goes for good, and has the majority of some queues. These queues must
// continue with the messages of their remaining replicas.

#include <deque>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/checks/staging.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"
#include "tests/sim/cluster/streams/stream_reader.h"

namespace coney::sim::cluster {
namespace {

struct Cast {
  Node& survivor;   // has a replica of the new queue
  Node& bystander;  // has its clients
  std::vector<Node*> victims;
};

Cast draw_cast(World& world, Dice& dice) {
  const std::size_t size = world.nodes.size(), first = dice.below(size);
  Cast cast{world.nodes[first], world.nodes[(first + 1) % size], {}};
  for (std::size_t n = 0; n != (size - 1) / 2; ++n)
    cast.victims.push_back(&world.nodes[(first + 2 + n) % size]);
  return cast;
}

Queue& add_exposed_queue(World& world, Dice& dice, const Cast& cast) {
  Queue& queue = new_queue(world, dice, pick(dice, {QueueType::kQuorum, QueueType::kStream}));
  queue.settings.arguments.set(
      queue.is_stream() ? "x-initial-cluster-size" : "x-quorum-initial-group-size",
      amqp::Value::int64(1));
  declare_at(world, *cast.victims.front(), queue);
  for (Node* node : {&cast.survivor, cast.victims.back()})
    insist_on(*node, {"add_member", queue.name, node->name()});
  sleep(10s);
  probe_all(world, {&queue});
  sleep(2s);
  return queue;
}

// The survivor may lack these messages, so they may be lost although they are confirmed.
void publish_doomed(World& world, Node& node, Queue& queue, int count, std::size_t size) {
  world.attempt(node, [&](Client& client) {
    Publisher publisher(world, client);
    for (int n = count; n != 0; --n)
      queue.copies[publisher.publish(route_to(queue), {.size = size})].is_acked = true;
    client.serve(now() + 1s);
  });
}

// The copy is probably unfinished when this returns.
void await_copy(Dice& dice, const Node& node, const Queue& queue) {
  becomes_true(20s, [&] { return node.has_begun_copy(queue.name); }, 1ms);
  sleep(os::draw(dice, 0ms, 30ms));
}

// The survivor misses so much that it needs a snapshot. So may its replicas of other queues, whose
// copies are then unfinished too when their majority goes.
void begin_to_catch_up(World& world, Dice& dice, const Cast& cast, Queue& queue) {
  const auto is_exposed = [&cast](const QueueRow& row) {
    const auto is_member = [&row](const Node* node) { return row.members.contains(node->name()); };
    const auto lost = static_cast<std::size_t>(std::ranges::count_if(cast.victims, is_member));
    return is_member(&cast.survivor) && 2 * lost >= row.members.size();
  };
  for (Queue* other : queues_where(world, existing_queues(cast.survivor), is_exposed))
    other->purged_at = now();
  queue.purged_at = now();
  cast.survivor.kill();
  publish_doomed(world, cast.bystander, queue, 300, 20'000);
  // A node that restarts forgets the entries that it has kept for the survivor.
  for (Node* node : cast.victims) {
    node->stop();
    node->start();
  }
  cast.survivor.start();
  await_copy(dice, cast.survivor, queue);
}

void begin_to_grow(World& world, Dice& dice, const Cast& cast, Queue& queue) {
  publish_doomed(world, cast.bystander, queue, 300, 20'000);
  begin_copy_to(cast.bystander, queue, cast.bystander);
  await_copy(dice, cast.bystander, queue);
}

void lose_victims(const Cast& cast, std::optional<Cuts>& cuts) {
  for (Node* node : cast.victims) {
    note("{} goes for good", node->name());
    node->cut_power();
    node->wipe();
  }
  cuts.reset();
  sleep(5s);
}

void forget_or_replace_victims(Dice& dice, const Cast& cast) {
  std::vector<Node*> returning;
  for (Node* node : cast.victims) {
    if (dice.one_in(2)) {
      insist_on(cast.bystander, {"forget_cluster_node", node->name()});
    } else {
      returning.push_back(node);
    }
  }
  for (Node* node : returning) node->start();
}

// A reader of the stream protocol, which keeps its own place.
void read_through_takeover(World& world, Node& node, Queue& stream, const bool& is_over) try {
  StreamClient client(world, node);
  StreamReader reader(world, stream);
  const StreamClient::LinkId link = reader.subscribe(client, 10'000);
  while (!is_over) client.serve(now() + 200ms);
  if (client.has_link(link) && !reader.has_seen(stream.offsets.rbegin()->second))
    violate(16, "a reader of {} skips messages after the takeover", stream.name);
} catch (const Closed& closed) {
  violate(8, "a reader of {} does not outlast the takeover: {}", stream.name, closed.text);
}

// A consumer acknowledges lost messages late, which must not remove any of the new ones.
void outlast(World& world, Dice& dice, const Cast& cast, Queue& queue, Client& client,
             bool has_reader) {
  std::optional<Consumer> subscribed;
  const auto subscribe = [&] {
    subscribed.emplace(world, client, queue, ConsumerOptions{.prefetch = 1000});
  };
  has_reader ? sleep(1s) : subscribe();  // The reader subscribes meanwhile.
  std::optional<Cuts> cuts(std::in_place);
  const Time began = now();
  const bool grows = !queue.is_stream() && dice.one_in(3);
  if (grows) {
    begin_to_grow(world, dice, cast, queue);
  } else if (cast.victims.size() > 1 && !queue.is_stream() && dice.one_in(2)) {
    begin_to_catch_up(world, dice, cast, queue);
  } else if (!dice.one_in(3)) {
    cuts->cut_both_ways(cast.survivor, *cast.victims.front());
    publish_doomed(world, cast.bystander, queue, pick(dice, {1, 5, 600}), 100);
  }
  lose_victims(cast, cuts);
  const bool fell_behind = grows && cast.survivor.has_begun_copy(queue.name, began);
  forget_or_replace_victims(dice, cast);
  client.serve(now() + os::draw(dice, 0s, 5s));
  const bool restarts = dice.one_in(3);
  if (restarts) {
    // A replica that has a snapshot, but no part of its copy, starts again without messages.
    if (fell_behind) queue.purged_at = began;
    note("cuts the power of {} for a moment", cast.survivor.name());
    cast.survivor.cut_power();
    cast.survivor.start();
  }
  client.serve(now() + 20s);
  const std::size_t held = has_reader ? 0 : subscribed->unsettled();
  probe_all(world, {&queue});
  if (has_reader) subscribe();
  Consumer& consumer = *subscribed;
  if (!client.serve(now() + 3s, [&] { return consumer.unsettled() > held; }))
    violate(8, "a consumer of {} gets no messages after the takeover", queue.name);
  // The audit expects the messages that the survivor had.
  for (const MessageId id : consumer.unsettled_messages())
    queue.copies[id].is_acked ? consumer.settle(Verdict::kAck) : consumer.set_aside();
  client.close();
  // A queue that has grown in time has kept its majority.
  if (!restarts && !grows &&
      cast.bystander.control({"list_findings"}).output.find("majority_lost") == std::string::npos)
    violate(1, "no finding tells that {} may have lost messages", queue.name);
}

}  // namespace

void lose_majority_of_queues(World& world, Dice& dice) {
  const Cast cast = draw_cast(world, dice);
  std::deque<Claim> claims;
  for (Node& node : world.nodes) claims.emplace_back(world, node);
  const Queues others = surviving_queues(world, cast.victims);
  Queue& queue = add_exposed_queue(world, dice, cast);
  queue.has_lost_majority = true;
  const bool has_reader = world.plan.has_streams && queue.is_stream();
  bool is_over = false;
  os::Thread& reader = World::start_thread("reader", [&] {
    if (has_reader) read_through_takeover(world, cast.bystander, queue, is_over);
  });
  const auto session = [&](Client& client) {
    outlast(world, dice, cast, queue, client, has_reader);
  };
  if (!world.attempt(cast.bystander, session))
    violate(8, "a consumer of {} does not outlast the takeover", queue.name);
  probe_all(world, others);
  sleep(2s);
  is_over = true;
  World::join(reader);
}

}  // namespace coney::sim::cluster
