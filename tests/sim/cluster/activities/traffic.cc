// Applications that publish and consume, and connect again when they are closed.

#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/publisher.h"

namespace coney::sim::cluster {
namespace {

// Runs one session after another, each at any node, for as long as `goes_on` holds.
void run_sessions(World& world, Dice& dice, const Queue* queue,
                  const std::function<bool()>& goes_on,
                  const std::function<void(Client&)>& session) {
  while (goes_on()) {
    const Time began = now();
    try {
      Client client(world.any_node(dice));
      session(client);
      if (dice.one_in(2)) client.close();
    } catch (const Closed& closed) {
      world.judge(closed, began, queue);
      sleep(os::draw(dice, 50ms, 1500ms));
    }
    if (queue && queue->is_deleted) return;
  }
}

// The kind of messages that one application sends.
class Style {
 public:
  Style(Dice& dice, const Route& route)
      : largest_(pick<std::size_t>(dice, {20, 20, 500, 4000})),
        has_huge_(dice.one_in(8)),
        has_priorities_(dice.one_in(4)),
        has_transient_(dice.one_in(6)),
        has_expiring_(dice.one_in(8)),
        is_delayed_(route.exchange == "later") {}

  Message draw(Dice& dice) const {
    return {.size = has_huge_ && dice.one_in(100) ? 300'000 : dice.below(largest_),
            .priority = has_priorities_ ? pick(dice, {0, 1, 5}) : 0,
            .is_persistent = !has_transient_ || dice.one_in(2),
            .expires = has_expiring_ && dice.one_in(3),
            .is_delayed = is_delayed_};
  }

 private:
  const std::size_t largest_;
  const bool has_huge_, has_priorities_, has_transient_, has_expiring_, is_delayed_;
};

void publish_steadily(World& world, Dice& dice) {
  const Route& route = pick(dice, world.routes);
  const Style style(dice, route);
  const std::size_t window = pick<std::size_t>(dice, {0, 10, 200});
  const Time pause = pick<Time>(dice, {100ms, 400ms, 6s});
  const bool mandatory = dice.one_in(2);
  note("publishes to '{}' '{}'", route.exchange, route.key);
  const auto goes_on = [&] { return now() < world.busy_until; };
  run_sessions(world, dice, nullptr, goes_on, [&](Client& client) {
    Publisher publisher(world, client);
    while (goes_on()) {
      for (std::uint64_t n = dice.between(1, 5); n != 0; --n) {
        publisher.await_confirms(window);
        publisher.publish(route, style.draw(dice), mandatory);
      }
      client.serve(now() + os::draw(dice, 0s, pause));
    }
    publisher.await_confirms();
  });
}

void publish_backlog(World& world, Dice& dice) {
  const Route& route = pick(dice, world.routes);
  const Style style(dice, route);
  std::uint64_t left = pick(dice, {100U, 500U, 2000U});
  note("publishes {} messages to '{}' '{}'", left, route.exchange, route.key);
  const auto goes_on = [&] { return left != 0 && now() < world.busy_until; };
  run_sessions(world, dice, nullptr, goes_on, [&](Client& client) {
    Publisher publisher(world, client);
    while (goes_on()) {
      publisher.await_confirms(200);
      for (int n = 0; n != 100 && left != 0; ++n, --left)
        publisher.publish(route, style.draw(dice));
    }
    publisher.await_confirms();
  });
}

void publish_in_transactions(World& world, Dice& dice) {
  const Route& route = pick(dice, world.routes);
  const Route& other = pick(dice, world.routes);
  const Style style(dice, route), other_style(dice, other);
  note("publishes in transactions to '{}' '{}' and '{}' '{}'", route.exchange, route.key,
       other.exchange, other.key);
  const auto goes_on = [&] { return now() < world.busy_until; };
  run_sessions(world, dice, nullptr, goes_on, [&](Client& client) {
    Publisher publisher(world, client, true);
    while (goes_on()) {
      for (std::uint64_t n = dice.between(1, 4); n != 0; --n) {
        dice.one_in(2) ? publisher.publish(route, style.draw(dice))
                       : publisher.publish(other, other_style.draw(dice));
      }
      dice.one_in(8) ? publisher.roll_back() : publisher.commit();
      client.serve(now() + os::draw(dice, 0s, 500ms));
    }
  });
}

ConsumerOptions draw_consumer(Dice& dice, const Queue& queue) {
  ConsumerOptions options{.prefetch = pick<std::uint16_t>(dice, {1, 3, 20, 200})};
  if (queue.is_stream()) return options;
  if (dice.one_in(10)) options.prefetch = 0;
  options.no_ack = dice.one_in(20);
  options.in_transactions = !options.no_ack && dice.one_in(6);
  options.exclusive = queue.settings.type == QueueType::kClassic && !queue.shovelled_to &&
                      !queue.settings.has("single-active-consumer") && dice.one_in(10);
  return options;
}

class Serving {
 public:
  explicit Serving(Queue& queue) : queue_(queue) { ++queue_.serving_consumers; }
  Serving(const Serving&) = delete;
  Serving& operator=(const Serving&) = delete;
  ~Serving() { --queue_.serving_consumers; }

 private:
  Queue& queue_;
};

void settle_some(Consumer& consumer, Dice& dice, unsigned refused_percent) {
  using enum Consumer::Verdict;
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
  const Time longest_work = pick<Time>(dice, {1ms, 200ms, 3s});
  const Time longest_session = pick<Time>(dice, {1s, 10s, 1h, 1h});
  note("consumes from {}, prefetch {}{}{}{}", queue.name, options.prefetch,
       options.no_ack ? ", without acks" : "", options.exclusive ? ", exclusively" : "",
       options.in_transactions ? ", in transactions" : "");
  const auto goes_on = [&] { return !world.is_over; };
  run_sessions(world, dice, &queue, goes_on, [&](Client& client) {
    if (world.may_be_gone(queue)) options.first_offset = 0;
    Consumer consumer(world, client, queue, options);
    const Serving serving(queue);
    const Time leaves_at = now() + os::draw(dice, 0s, longest_session);
    while (goes_on() && !client.was_cancelled) {
      const bool is_busy = now() < world.busy_until;
      const auto has_work = [&] { return consumer.unsettled() != 0; };
      if (client.serve(now() + 500ms, has_work)) {
        client.serve(now() + (is_busy ? os::draw(dice, 0s, longest_work) : 0s));
      }
      if (is_busy && now() >= leaves_at) break;
      if (has_work()) settle_some(consumer, dice, is_busy ? refused_percent : 0);
      options.first_offset = consumer.next_offset();
    }
    if (dice.one_in(2)) client.call<amqp::BasicCancelOk>(amqp::BasicCancel{"c"});
    client.on_delivery = [](const Delivery&) {};
  });
}

void poll_with_get(World& world, Dice& dice) {
  Queue* const queue = world.any_queue(dice, [](const Queue& each) {
    return !each.is_stream() && !each.settings.has("single-active-consumer");
  });
  if (!queue) return;
  note("polls {}", queue->name);
  const auto goes_on = [&] { return now() < world.busy_until; };
  run_sessions(world, dice, queue, goes_on, [&](Client& client) {
    for (int n = 0; n != 30 && goes_on(); ++n) {
      Progress seen = queue->progress;
      const Time asked_at = now();
      ++queue->consumer_credit;
      if (const auto delivery = client.get(queue->name, false)) {
        const MessageId id = world.ledger.delivered(*queue, *delivery, seen, asked_at);
        const bool acks = !dice.one_in(5);
        queue->copies[id].is_acked |= acks;
        if (acks) client.send(amqp::BasicAck{delivery->tag});
        if (dice.one_in(10)) client.call<amqp::BasicRecoverOk>(amqp::BasicRecover{true});
      }
      client.serve(now() + os::draw(dice, 0s, 500ms));
    }
  });
}

constexpr Activity kTraffic[] = {
    {"publish", 5, Activity::kLingers, publish_steadily},
    {"publish backlog", 2, Activity::kLingers, publish_backlog},
    {"publish in transactions", 1, Activity::kLingers, publish_in_transactions},
    {"consume", 6, Activity::kLingers, consume},
    {"poll", 1, Activity::kLingers, poll_with_get},
};

}  // namespace

std::span<const Activity> traffic_activities() {
  return kTraffic;
}

}  // namespace coney::sim::cluster
