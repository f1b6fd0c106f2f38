// Applications that speak the stream protocol. They use the streams that the other applications and
// the operator use.

#include "tests/sim/cluster/streams/consumer_group.h"
#include "tests/sim/cluster/streams/stream_publisher.h"
#include "tests/sim/cluster/streams/stream_reader.h"

namespace coney::sim::cluster {
namespace {

Queue& any_stream(World& world, Dice& dice) {
  return *world.any_queue(dice, &Queue::is_stream);
}

// A publisher also leaves without waiting for its confirms, so that it repeats ids in calm runs.
void publish_entries(World& world, Dice& dice) {
  Queue& stream = any_stream(world, dice);
  StreamPublisher publisher(world, dice, stream);
  const auto window = pick<std::size_t>(dice, {0, 10, 100});
  const auto largest_frame = pick<std::size_t>(dice, {1, 5, 30});
  const Time pause = largest_frame > 5 ? 2s : pick<Time>(dice, {200ms, 1s});
  const Time longest_session = pick<Time>(dice, {1s, 5s, 1h});
  const auto is_busy = [&] { return now() < world.busy_until; };
  const auto goes_on = [&] { return is_busy() || publisher.unconfirmed() != 0; };
  run_stream_sessions(world, dice, &stream, goes_on, [&](StreamClient& client) {
    const Time leaves_at = now() + os::draw(dice, 0s, longest_session);
    for (publisher.begin(client); is_busy() && publisher.can_go_on();) {
      publisher.publish(dice.between(1, largest_frame));
      if (now() >= leaves_at) {
        client.serve(now() + os::draw(dice, 0s, 3ms));
        return false;
      }
      client.serve(now() + (dice.one_in(3) ? 0s : os::draw(dice, 0s, pause)));
      publisher.await_confirms(window);
    }
    publisher.await_confirms(0);
    publisher.end();
    return true;
  });
}

Reading draw_reading(Dice& dice, const Queue& stream) {
  using enum streams::Start::Kind;
  const Time recently = os::this_machine().wall_clock() - os::draw(dice, 1s, 10s);
  Reading reading{
      pick<streams::Start>(dice, {{kFirst},
                                  {kLast},
                                  {kNext},
                                  {kOffset, dice.between(0, known_end(stream))},
                                  {kTime, static_cast<std::uint64_t>(recently / 1ms)}})};
  if (dice.one_in(3)) reading.filter = pick(dice, {"rare", "rare", "common"});
  reading.matches_unfiltered = dice.one_in(3);
  return reading;
}

// While publishers are busy, a reader is slow to give credit, moves between nodes, and begins anew
// somewhere else. In the end it has to reach the end of the stream.
void read_chunks(World& world, Dice& dice) {
  Queue& stream = any_stream(world, dice);
  const auto credit = pick<std::uint16_t>(dice, {1, 1, 2, 10});
  const Time longest_pause = pick<Time>(dice, {20ms, 300ms});
  const Time longest_session = pick<Time>(dice, {1s, 5s, 1h});
  note("reads {} with a credit of {}", stream.name, credit);
  std::optional<StreamReader> reader;
  bool is_finished = false;
  const auto is_busy = [&] { return now() < world.busy_until; };
  const auto goes_on = [&] { return !is_finished; };
  run_stream_sessions(world, dice, &stream, goes_on, [&](StreamClient& client) {
    if (!reader || (is_busy() && dice.one_in(3)))
      reader.emplace(world, stream, draw_reading(dice, stream));
    const StreamClient::LinkId link = reader->subscribe(client, dice.one_in(4) ? 0 : credit);
    const Time leaves_at = now() + os::draw(dice, 0s, longest_session);
    while (client.has_link(link) && !world.is_over && (now() < leaves_at || !is_busy())) {
      client.top_up(link, credit);
      client.serve(now() + (is_busy() ? os::draw(dice, 1ms, longest_pause) : 300ms));
    }
    is_finished = world.is_over && client.has_link(link) && reader->read_to_end(client, link);
    if (dice.one_in(3)) return false;
    client.end_link(link);
    return true;
  });
}

// The offsets mostly rise. Each is stored only once, so that a query shows which store it reflects.
class OffsetStorer {
 public:
  OffsetStorer(World& world, Dice& dice, TrackedName& name)
      : world_(world), dice_(dice), name_(name) {}

  void store_for_a_while(StreamClient& client, Time longest_session) {
    const std::size_t lane = world_.ledger.new_publisher();
    const Time leaves_at =
        std::min(now() + os::draw(dice_, 0s, longest_session), world_.busy_until);
    do {
      for (std::uint64_t n = dice_.below(4); n != 0; --n) store(client, lane);
      if (!dice_.one_in(3)) name_.query(client);
      client.serve(now() + os::draw(dice_, 0s, 500ms));
    } while (now() < leaves_at);
  }

  // No earlier store can still be on its way.
  void check_store_takes_effect(StreamClient& client) {
    name_.query(client);
    const std::uint64_t offset = store(client, world_.ledger.new_publisher());
    if (becomes_true(5s, [&] { return name_.query(client) == offset; }, 500ms)) return;
    violate(8, "{} does not store an offset for {}", client.node().name(), name_.name());
  }

 private:
  std::uint64_t store(StreamClient& client, std::size_t lane) {
    std::uint64_t offset = dice_.one_in(10) ? dice_.between(0, highest_) : highest_;
    while (name_.was_sent(offset)) offset += dice_.between(1, 20);
    highest_ = std::max(highest_, offset);
    trace(Verbosity::kMessages, "stores {} for {} at {}", offset, name_.name(),
          client.node().name());
    name_.note_sent(offset, lane);
    client.protocol().store_offset(name_.name(), name_.stream().name, offset);
    return offset;
  }

  World& world_;
  Dice& dice_;
  TrackedName& name_;
  std::uint64_t highest_ = 0;
};

void store_offsets(World& world, Dice& dice) {
  const Queue& stream = any_stream(world, dice);
  TrackedName& name = TrackedName::add(world, dice, stream, TrackedName::Kind::kOffset);
  note("stores offsets in {} as {}", stream.name, name.name());
  OffsetStorer storer(world, dice, name);
  const Time longest_session = pick<Time>(dice, {1s, 5s, 1h});
  const Time stops_at = dice.one_in(3) ? now() + 2s : world.busy_until;
  const auto is_busy = [&] { return now() < stops_at; };
  run_stream_sessions(world, dice, &stream, is_busy, [&](StreamClient& client) {
    storer.store_for_a_while(client, std::min(longest_session, stops_at - now() + 1ms));
    return false;
  });
  // The other names have to outlast the audit with the value that they have now.
  if (dice.one_in(2)) return;
  while (!world.is_over) sleep(500ms);
  sleep(1s);
  bool is_finished = false;
  const auto goes_on = [&] { return !is_finished; };
  run_stream_sessions(world, dice, &stream, goes_on, [&](StreamClient& client) {
    storer.check_store_takes_effect(client);
    return is_finished = true;
  });
}

// A monitor asks for the offsets and publishing ids of others, and for the places of the streams.
void query_names(World& world, Dice& dice) {
  const auto is_busy = [&] { return now() < world.busy_until; };
  run_stream_sessions(world, dice, nullptr, is_busy, [&](StreamClient& client) {
    for (int n = 0; n != 20 && is_busy(); ++n) {
      client.serve(now() + os::draw(dice, 0s, 300ms));
      if (world.tracked_names.empty()) continue;
      TrackedName& name = *pick(dice, world.tracked_names);
      if (world.may_be_gone(name.stream())) continue;
      name.query(client);
      if (dice.one_in(5)) client.check_metadata(name.stream());
    }
    return false;
  });
}

// Whatever became of a request, a super stream is whole or absent.
void create_super_streams(World& world, Dice& dice) {
  const std::string name = fresh_name(dice, "super");
  const std::vector<std::string> partitions{name + "-0", name + "-1"}, keys{"0", "1"};
  const auto is_busy = [&] { return now() < world.busy_until; };
  try {
    StreamClient client(world, world.any_node(dice));
    streams::Protocol& protocol = client.protocol();
    for (int n = 0; n != 10 && is_busy(); ++n) {
      client.await_answer(protocol.create_super_stream(name, partitions, keys, {}), nullptr);
      client.await_answer(protocol.delete_super_stream(name), nullptr);
    }
  } catch (const Closed& closed) {
    world.judge(closed, now() - 1min, nullptr);
  }
  world.lasting_checks.emplace_back([&world, name, partitions] {
    const Node& node = world.nodes.front();
    const bool exists = bool(node.get("/api/exchanges/%2F/" + name));
    for (const std::string& partition : partitions) {
      const HttpAnswer bound = node.get("/api/queues/%2F/" + partition + "/bindings");
      if (!bound || bound.body.as_array().size() != (exists ? 2 : 0))
        violate(4, "the super stream {} is half made", name);
    }
  });
}

// Every plan with stream clients has the first of these.
constexpr Activity kStreamActivities[] = {
    {"publish entries", 5, Activity::kLingers, publish_entries},
    {"read chunks", 5, Activity::kLingers, read_chunks},
    {"store offsets", 3, Activity::kLingers, store_offsets},
    {"query names", 1, Activity::kLingers, query_names},
    {"share a stream", 2, Activity::kLingers, share_stream},
    {"share a super stream", 2, Activity::kLingers, share_super_stream},
    {"create super streams", 1, 0, create_super_streams},
};

}  // namespace

std::span<const Activity> stream_activities() {
  return kStreamActivities;
}

}  // namespace coney::sim::cluster
