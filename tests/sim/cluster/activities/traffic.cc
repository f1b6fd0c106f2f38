// Applications that publish and consume, and connect again when they are closed.

#include "tests/sim/cluster/activities/reconnect.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/protocols/protocol_choice.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

// The kind of messages that one application sends.
class Style {
 public:
  // An MQTT message with an acknowledgement is persistent, and has no priority.
  explicit Style(Dice& dice, bool is_mqtt = false)
      : largest_(pick<std::size_t>(dice, {20, 20, 500, 4000})),
        has_huge_(dice.one_in(8)),
        has_priorities_(dice.one_in(4) && !is_mqtt),
        has_transient_(dice.one_in(6) && !is_mqtt),
        has_expiring_(dice.one_in(8)),
        has_headers_(dice.one_in(3)) {}

  Message draw(Dice& dice) const {
    return {.size = has_huge_ && dice.one_in(100) ? 300'000 : dice.below(largest_),
            .priority = has_priorities_ ? pick(dice, {0, 1, 5}) : 0,
            .is_persistent = !has_transient_ || dice.one_in(2),
            .expires = has_expiring_ && dice.one_in(3),
            .has_headers = has_headers_};
  }

 private:
  const std::size_t largest_;
  const bool has_huge_, has_priorities_, has_transient_, has_expiring_, has_headers_;
};

void publish_steadily(World& world, Dice& dice) {
  Route route = world.any_route(dice);
  const ProtocolChoice protocol = ProtocolChoice::to_publish(world, dice, route);
  const Style style(dice, protocol.is_mqtt());
  const std::size_t window = pick<std::size_t>(dice, {0, 10, 200});
  const Time pause = pick<Time>(dice, {100ms, 400ms, 6s});
  const bool mandatory = dice.one_in(2);
  note("publishes to '{}' '{}' by {}", route.exchange, route.key, protocol.name());
  const auto goes_on = [&] { return now() < world.busy_until; };
  run_sessions(world, dice, nullptr, goes_on, protocol, [&](Session& session) {
    Publisher publisher(world, session);
    while (goes_on()) {
      for (std::uint64_t n = dice.between(1, 5); n != 0; --n) {
        publisher.await_confirms(window);
        publisher.publish(route, style.draw(dice), mandatory);
      }
      session.serve(now() + os::draw(dice, 0s, pause));
    }
    publisher.await_confirms();
  });
}

void publish_backlog(World& world, Dice& dice) {
  Route route = world.any_route(dice);
  const ProtocolChoice protocol = ProtocolChoice::to_publish(world, dice, route);
  const Style style(dice, protocol.is_mqtt());
  std::uint64_t left = pick(dice, {100U, 500U, 2000U});
  note("publishes {} messages to '{}' '{}' by {}", left, route.exchange, route.key,
       protocol.name());
  std::optional<Holding> flooding;
  if (left > 500) flooding.emplace(world.flooded);
  const auto goes_on = [&] { return left != 0 && now() < world.busy_until; };
  run_sessions(world, dice, nullptr, goes_on, protocol, [&](Session& session) {
    Publisher publisher(world, session);
    while (goes_on()) {
      publisher.await_confirms(200);
      for (int n = 0; n != 100 && left != 0; ++n, --left)
        publisher.publish(route, style.draw(dice));
    }
    publisher.await_confirms();
  });
}

void publish_in_transactions(World& world, Dice& dice) {
  const Style style(dice);
  const ProtocolChoice protocol = ProtocolChoice::with_transactions(world, dice);
  note("publishes in transactions by {}", protocol.name());
  const auto goes_on = [&] { return now() < world.busy_until; };
  run_sessions(world, dice, nullptr, goes_on, protocol, [&](Session& session) {
    Publisher publisher(world, session, Publisher::Mode::kTransactions);
    while (goes_on()) {
      for (std::uint64_t n = dice.between(1, 4); n != 0; --n) {
        const Route& route = pick(dice, world.routes);
        publisher.publish(route, style.draw(dice));
      }
      dice.one_in(8) ? publisher.roll_back() : publisher.commit();
      session.serve(now() + os::draw(dice, 0s, 500ms));
    }
  });
}

ConsumerOptions draw_consumer(Dice& dice, const Queue& queue) {
  ConsumerOptions options{.prefetch = pick<std::uint16_t>(dice, {1, 3, 20, 200})};
  if (queue.is_stream()) return options;
  if (dice.one_in(10)) options.prefetch = 0;
  if (dice.one_in(5)) options.priority = pick(dice, {-1, 5});
  options.ends_at_failover = dice.one_in(8);
  options.shares_prefetch = queue.settings.type == QueueType::kClassic && dice.one_in(8);
  options.no_ack = dice.one_in(20);
  options.in_transactions = !options.no_ack && dice.one_in(6);
  options.exclusive = queue.settings.type == QueueType::kClassic && !queue.shovelled_to &&
                      !queue.settings.has("single-active-consumer") && dice.one_in(10);
  return options;
}

void settle_some(Consumer& consumer, Dice& dice, unsigned refused_percent) {
  using enum Verdict;
  if (refused_percent == 0 && dice.one_in(2)) consumer.ack_all();
  while (consumer.unsettled() != 0) {
    consumer.settle(dice.percent(refused_percent) ? pick(dice, {kRequeue, kFail, kReject}) : kAck);
  }
  consumer.commit();
}

// While publishers are busy it takes its time, refuses messages, and comes and goes. Afterwards it
// stays and acks at once, so that the audit can see whether it is served.
void consume(World& world, Dice& dice) {
  Queue& queue = *world.any_queue(dice, [](const Queue&) { return true; });
  ConsumerOptions options = draw_consumer(dice, queue);
  const unsigned refused_percent = pick(dice, {0U, 0U, 10U, 50U});
  const Time longest_work = pick<Time>(dice, {1ms, 1ms, 200ms, 3s, 15s});
  const Time longest_session = pick<Time>(dice, {200ms, 1s, 10s, 1h, 1h});
  const bool has_long_jobs = dice.one_in(2);
  const bool needs_amqp = options.exclusive || options.in_transactions || options.shares_prefetch ||
                          options.ends_at_failover;
  const ProtocolChoice protocol =
      needs_amqp ? ProtocolChoice(world) : ProtocolChoice::any_but_mqtt(world, dice);
  note("consumes from {} by {}, prefetch {}{}{}{}", queue.name, protocol.name(), options.prefetch,
       options.no_ack ? ", without acks" : "", options.exclusive ? ", exclusively" : "",
       options.in_transactions ? ", in transactions" : "");
  const auto goes_on = [&] { return !world.is_over; };
  run_sessions(world, dice, &queue, goes_on, protocol, [&](Session& session) {
    if (world.may_be_gone(queue)) options.first_offset = 0;
    Consumer consumer(world, session, queue, options);
    const Serving serving(queue);
    const Time leaves_at = now() + os::draw(dice, 0s, longest_session);
    bool awaits_long_job = has_long_jobs;
    while (goes_on() && !session.has_lost_subscription()) {
      const bool is_busy = now() < world.busy_until;
      if (world.is_audited) consumer.take_up();
      const auto has_work = [&] { return consumer.unsettled() != 0; };
      if (session.serve(now() + 500ms, has_work)) {
        session.serve(std::min(now() + os::draw(dice, 0s, longest_work), world.busy_until));
      }
      if (is_busy && has_work() && std::exchange(awaits_long_job, false)) consumer.set_aside();
      const bool leaves = is_busy && now() >= leaves_at;
      if (leaves && dice.one_in(2)) break;
      if (has_work()) settle_some(consumer, dice, is_busy ? refused_percent : 0);
      options.first_offset = consumer.next_offset();
      if (leaves) break;
    }
    if (dice.one_in(2)) session.unsubscribe();
    session.ignore_deliveries();
  });
}

// Returns null if the queue is empty.
Copy* get_message(World& world, Client& client, Queue& queue, bool acks, bool no_ack = false) {
  Progress seen = queue.progress;
  const Time asked_at = now();
  ++queue.consumer_credit;
  queue.had_auto_ack |= no_ack;
  const std::optional<Delivery> delivery = client.get(queue.name, no_ack);
  if (!delivery) return nullptr;
  Copy& copy = queue.copies[world.ledger.delivered(queue, *delivery, seen, asked_at)];
  copy.is_acked |= acks || no_ack;
  if (acks && !no_ack) client.send(amqp::BasicAck{delivery->tag});
  return &copy;
}

void poll_with_get(World& world, Dice& dice) {
  Queue* const queue = world.any_queue(dice, [](const Queue& each) {
    return !each.is_stream() && !each.settings.has("single-active-consumer");
  });
  if (!queue) return;
  const bool no_ack = dice.one_in(5);
  note("polls {}{}", queue->name, no_ack ? " without acks" : "");
  const auto goes_on = [&] { return now() < world.busy_until; };
  run_sessions(world, dice, queue, goes_on, open_client, [&](Client& client) {
    for (int n = 0; n != 30 && goes_on(); ++n) {
      get_message(world, client, *queue, !dice.one_in(5), no_ack);
      if (dice.one_in(10)) client.call<amqp::BasicRecoverOk>(amqp::BasicRecover{true});
      client.serve(now() + os::draw(dice, 0s, 500ms));
    }
  });
}

// The only client of a queue knows exactly what its commits and purges have removed.
void work_alone(World& world, Dice& dice, Node& node) {
  Queue& queue = new_queue(world, dice, world.plan.common_type);
  const Time began = now();
  note("works alone on {} {}", queue.name, to_json(queue.settings.arguments));
  if (!world.attempt(node, [&](Client& client) { declare(client, queue); })) return;
  queue.may_vanish = false;
  if (!world.is_calm_since(began)) sleep(6s);  // A node that is cut off may not know the queue yet.
  const auto goes_on = [&] { return now() < world.busy_until; };
  const auto session = [&](Client& client) {
    Publisher publisher(world, client, Publisher::Mode::kTransactions);
    const auto take_one = [&] {
      Copy* const copy = get_message(world, client, queue, true);
      if (!copy) return;
      publisher.commit();
      copy->remove(now());
    };
    std::vector<MessageId> stored;
    for (; goes_on(); client.serve(now() + os::draw(dice, 0s, 1500ms))) {
      const std::uint64_t choice = stored.empty() ? 0 : dice.below(4);
      if (choice == 0) {
        for (int n = 0; n != 4; ++n) stored.push_back(publisher.publish(route_to(queue), {}));
        publisher.commit();
        take_one();  // It shows whether the last purge has lasted.
      } else if (choice == 1) {
        take_one();
      } else {
        ++queue.open_purges;
        client.call<amqp::QueuePurgeOk>(amqp::QueuePurge{.queue = queue.name});
        queue.end_purge();
        for (const MessageId id : std::exchange(stored, {})) queue.note_purge(id);
      }
    }
  };
  run_sessions(world, dice, &queue, goes_on, open_client, session, &node);
}

void work_alone_at_each_node(World& world, Dice& dice) {
  std::vector<os::Thread*> workers;
  for (Node& node : world.nodes) {
    const auto work = [&, seed = dice.next()] {
      Dice own(seed);
      work_alone(world, own, node);
    };
    workers.push_back(&World::start_thread("worker", work));
  }
  for (os::Thread* worker : workers) World::join(*worker);
}

// Nobody vouches for these messages, but they have to keep their order.
void publish_without_confirms(World& world, Dice& dice) {
  const Route& route = world.any_route(dice);
  const Style style(dice);
  const ProtocolChoice protocol = ProtocolChoice::either_amqp(world, dice);
  note("publishes to '{}' '{}' without confirms by {}", route.exchange, route.key, protocol.name());
  const auto goes_on = [&] { return now() < world.busy_until; };
  run_sessions(world, dice, nullptr, goes_on, protocol, [&](Session& session) {
    Publisher publisher(world, session, Publisher::Mode::kUnconfirmed);
    while (goes_on()) {
      for (std::uint64_t n = dice.between(1, 20); n != 0; --n) {
        publisher.publish(route, style.draw(dice), false);
      }
      session.limit_unsettled(0, false);  // AMQP 0-9-1 waits for an answer here.
      session.serve(now() + os::draw(dice, 0s, 2s));
    }
  });
}

StreamStart draw_stream_start(Dice& dice) {
  using enum StreamStart::Kind;
  const std::int64_t wall_seconds = os::this_machine().wall_clock() / 1s;
  const std::int64_t recently = wall_seconds - static_cast<std::int64_t>(dice.below(10));
  return pick<StreamStart>(dice, {{kFirst}, {kLast}, {kNext}, {kAge, 3}, {kTime, recently}});
}

// Readers begin wherever they like, and may skip what their filter does not name.
void read_streams(World& world, Dice& dice) {
  Queue* const queue = world.any_queue(dice, &Queue::is_stream);
  if (!queue) return;
  const ProtocolChoice protocol = ProtocolChoice::any_but_mqtt(world, dice);
  note("reads {} from here and there by {}", queue->name, protocol.name());
  const auto goes_on = [&] { return now() < world.busy_until; };
  run_sessions(world, dice, queue, goes_on, protocol, [&](Session& session) {
    ConsumerOptions options{.prefetch = 50, .first_offset = std::nullopt};
    options.start = draw_stream_start(dice);
    if (dice.one_in(2)) options.filter = "rare";
    Consumer consumer(world, session, *queue, options);
    for (int n = 0; n != 10; ++n) {
      session.serve(now() + 200ms);
      consumer.ack_all();
    }
    session.ignore_deliveries();
  });
}

// Every plan has the first of these, and most have the second.
constexpr Activity kTraffic[] = {
    {"publish", 4, Activity::kLingers, publish_steadily},
    {"consume", 7, Activity::kLingers, consume},
    {"publish backlog", 2, Activity::kLingers, publish_backlog},
    {"work alone", 2, Activity::kLingers, work_alone_at_each_node},
    {"publish in transactions", 2, Activity::kLingers, publish_in_transactions},
    {"publish without confirms", 1, Activity::kLingers, publish_without_confirms},
    {"poll", 1, Activity::kLingers, poll_with_get},
    {"read streams", 1, Activity::kLingers, read_streams},
};

}  // namespace

std::span<const Activity> traffic_activities() {
  return kTraffic;
}

}  // namespace coney::sim::cluster
