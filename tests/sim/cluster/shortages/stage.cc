#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {

Cast cast_of(World& world, Dice& dice) {
  const std::size_t first = dice.below(3), step = dice.between(1, 2);
  return {world.nodes[first], world.nodes[(first + step) % 3], world.nodes[(first + 2 * step) % 3]};
}

Queue& plain_queue(World& world, Dice& dice, Node& leader, QueueType type,
                   const amqp::Table& arguments) {
  Queue& queue = world.queues.emplace_back(Queue{fresh_name(dice, "plain"), Settings{type}});
  queue.settings.arguments = arguments;
  if (type != QueueType::kClassic)
    queue.settings.arguments.set(
        "x-queue-type", amqp::Value::text(type == QueueType::kQuorum ? "quorum" : "stream"));
  note_settings(world, queue);
  declare_at(world, leader, queue);
  return queue;
}

void with_client(Node& node, const std::function<void(Client&)>& session) try {
  Client client(node);
  session(client);
} catch (const Closed& closed) {
  violate(7, "{} ends a session: {} {}", node.name(), closed.code, closed.text);
}

void publish_in_turn(World& world, Node& node, const Route& route, std::size_t count,
                     std::size_t size) {
  with_client(node, [&](Client& client) {
    Publisher publisher(world, client);
    for (std::size_t n = 0; n != count; ++n) {
      const MessageId id = publisher.publish(route, {.size = size});
      if (!client.serve(now() + 30s, [&] { return world.ledger[id].confirmed_at != os::kNever; }))
        violate(7, "{} does not confirm message {}", node.name(), id);
    }
  });
}

NarrowLink::NarrowLink(World& world, const Node& from, const Node& to,
                       std::uint64_t bytes_per_second)
    : disturbance_(world),
      route_(os::system().network.route(from.machine(), to.machine())),
      carried_before_(route_.carried) {
  note("narrows the link from {} to {} to {} kB/s", from.name(), to.name(),
       bytes_per_second / kKilobyte);
  route_.bandwidth = bytes_per_second;
}

MemoryWatch::MemoryWatch(const World& world) {
  for (const Node& node : world.nodes) {
    if (os::Process* process = node.process())
      before_.emplace_back(process, process->peak_memory = process->memory);
  }
}

void MemoryWatch::check_peak(std::size_t most, std::string_view cause) const {
  for (const auto& [process, before] : before_) {
    const std::size_t growth = process->peak_memory - before;
    const std::string text = fmt::format("{} has grown by {} kB {}", process->machine().name(),
                                         growth / kKilobyte, cause);
    if (growth > most) violate(13, "{}", text);
    note("{}", text);
  }
}

}  // namespace coney::sim::cluster
