#include "tests/sim/cluster/streams/stream_checks.h"

#include "tests/sim/cluster/protocols/amqp10_messages.h"
#include "tests/sim/cluster/setup.h"
#include "tests/sim/cluster/streams/stream_publisher.h"
#include "tests/sim/cluster/streams/stream_reader.h"
#include "tests/sim/cluster/streams/tracked_name.h"

namespace coney::sim::cluster {
namespace {

// The stream protocol knows these arguments, without their "x-" and as texts.
streams::Properties draw_partitions(const World& world, Dice& dice, Settings& settings) {
  const amqp::Table drawn =
      draw_arguments(dice, QueueType::kStream, "", {10, world.plan.common_key});
  settings.arguments = draw_arguments(dice, QueueType::kStream, "");
  streams::Properties arguments;
  for (const std::string key : {"max-length-bytes", "max-age", "stream-max-segment-size-bytes",
                                "initial-cluster-size", "queue-leader-locator"}) {
    const amqp::Value* const value = drawn.find("x-" + key);
    if (!value) continue;
    settings.arguments.set("x-" + key, *value);
    arguments[key] =
        value->as_string() ? *value->as_string() : std::to_string(value->as_integer().value());
  }
  return arguments;
}

void check_has_all(World& world, StreamClient& client, Queue& stream, Time confirmed_before,
                   bool is_backup) {
  StreamReader reader(world, stream, {.is_of_backup = is_backup});
  const StreamClient::LinkId link = reader.subscribe(client, 10);
  if (!reader.read_to_end(client, link)) throw Closed{404, "the subscription has ended"};
  client.end_link(link);
  if (stream.has_lost_majority) return;
  for (const MessageId id : world.ledger.untouched(stream, confirmed_before)) {
    if (reader.has_seen(id)) continue;
    violate(1, "{} lacks the confirmed message {} at {}", stream.name, id, client.node().name());
  }
}

}  // namespace

void add_super_stream(World& world, Dice& dice) try {
  Settings settings{QueueType::kStream};
  const streams::Properties arguments = draw_partitions(world, dice, settings);
  std::vector<std::string> names, keys;
  for (std::uint64_t n = 0, count = dice.between(2, 3); n != count; ++n) {
    Queue& partition = world.queues.emplace_back(Queue{fmt::format("qs{}", n), settings});
    note_settings(world, partition);
    names.push_back(partition.name);
    keys.push_back(std::to_string(n));
    world.partitions.push_back(&partition);
    world.routes.push_back({std::string(kSuperStream), keys.back(), {&partition}});
  }
  note("{} has {} partitions with {}", kSuperStream, names.size(), to_json(settings.arguments));
  StreamClient client(world, world.any_node(dice));
  streams::Protocol& protocol = client.protocol();
  client.await_answer(protocol.create_super_stream(kSuperStream, names, keys, arguments), nullptr);
  if (client.await_answer(protocol.partitions(kSuperStream), nullptr).names != names)
    violate(4, "{} does not list its partitions", kSuperStream);
  client.close();
} catch (const Closed& closed) {
  violate(11, "a super stream is refused: {}", closed.text);
}

void use_streams_once(World& world, Dice& dice, Node& node) try {
  StreamClient client(world, node);
  for (Queue& stream : world.queues) {
    if (!stream.is_stream()) continue;
    StreamPublisher publisher(world, dice, stream);
    publisher.begin(client);
    publisher.publish(pick<std::size_t>(dice, {1, 20, 100}));
    publisher.await_confirms(0);
    publisher.end();
    TrackedName& name = TrackedName::add(world, dice, stream, TrackedName::Kind::kOffset);
    name.note_sent(0);
    client.protocol().store_offset(name.name(), stream.name, 0);
    name.query(client);
  }
  client.close();
} catch (const Closed& closed) {
  violate(11, "{} refuses a stream client: {}", node.name(), closed.text);
}

void read_every_replica(World& world) {
  for (Queue& stream : world.queues) {
    for (Node& node : world.nodes) {
      if (!stream.is_stream() || world.may_be_gone(stream)) continue;
      try {
        StreamClient client(world, node);
        check_has_all(world, client, stream, now(), false);
        client.close();
      } catch (const Closed& closed) {
        violate(7, "{} cannot be read at {}: {}", stream.name, node.name(), closed.text);
      }
    }
  }
}

void check_restored_stream(World& world, Node& spare, Queue& stream, Time began) {
  note("reads the restored {}", stream.name);
  StreamClient client(world, spare);
  check_has_all(world, client, stream, began, true);
  // Other steps may add names meanwhile.
  for (const auto& tracked : std::vector(world.tracked_names)) {
    if (&tracked->stream() == &stream) tracked->check_backup(client, began);
  }
  client.close();
}

std::string first_body_in(std::string_view entries) {
  return joined_body({.bytes = streams::messages_in(entries).front()});
}

}  // namespace coney::sim::cluster
