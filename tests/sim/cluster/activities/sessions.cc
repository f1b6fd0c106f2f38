// Clients that declare what they use, and have it only for a while.

#include <algorithm>

#include "tests/sim/cluster/activities/crowd.h"
#include "tests/sim/cluster/activities/unused_queue.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

// Several instances of an application start at once. Some publish without declaring.
void declare_one_everywhere(World& world, Dice& dice) {
  Queue& queue = new_queue(world, dice);
  note("declares {} {} at all nodes", queue.name, to_json(queue.settings.arguments));
  std::vector<os::Thread*> instances;
  instances.reserve(world.nodes.size());
  for (Node& node : world.nodes) {
    instances.push_back(&World::start_thread("declarer", [&, declares = !dice.one_in(3)] {
      world.attempt(node, [&](Client& client) {
        Publisher publisher(world, client);
        if (declares) {
          declare(client, queue);
          queue.may_vanish = false;
        }
        for (int n = 0; n != (declares ? 1 : 40); ++n) {
          publisher.publish(route_to(queue), {.may_be_early = !declares});
          client.serve(now() + 2ms);
        }
        publisher.await_confirms();
      });
    }));
  }
  for (os::Thread* instance : instances) World::join(*instance);
}

void declare_everywhere(World& world, Dice& dice) {
  for (std::uint64_t n = dice.between(1, 4); n != 0; --n) declare_one_everywhere(world, dice);
}

// A node that is cut off may route by old bindings for five seconds.
void bind_and_publish(World& world, Dice& dice) {
  Queue& queue = new_queue(world, dice);
  const Time began = now();
  Node& node = world.any_node(dice);
  note("declares and binds {} {} at {}", queue.name, to_json(queue.settings.arguments),
       node.name());
  const bool is_bound = world.attempt(node, [&](Client& client) {
    declare(client, queue);
    queue.may_vanish = false;
    client.call<amqp::QueueBindOk>(amqp::QueueBind{0, queue.name, "amq.direct", queue.name});
  });
  if (!is_bound) return;
  for (const Time pause : {0s, 6s}) {
    sleep(pause);
    for (Node& other : world.nodes) {
      world.attempt(other, [&](Client& client) {
        Publisher publisher(world, client);
        Route route{"amq.direct", queue.name};
        // A stalled node reads the leader's heartbeats late, and its five seconds begin only then.
        const bool is_known =
            world.is_calm_since(began) || (pause != 0s && other.stalled.last_held() < began);
        if (is_known) route.queues = {&queue};
        publisher.publish(route, {}, false);
        client.serve(now() + 100ms, [&] { return publisher.unanswered() == 0; });
      });
    }
  }
}

// Guarantee 12: the queue is there for as long as its connection is.
void own_exclusive_queue(World& world, Dice& dice) {
  const std::string name = fresh_name(dice, "exclusive");
  Node& node = world.any_node(dice);
  note("declares {} at {}", name, node.name());
  world.temporary_queues[name] = [] { return true; };
  const Time began = now();
  bool is_declared = false;
  try {
    Client client(node);
    client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = name, .exclusive = true});
    is_declared = true;
    while (!world.is_over) {
      client.serve(now() + 2s);
      client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = name, .passive = true});
    }
    if (dice.one_in(2)) client.close();
  } catch (const Closed& closed) {
    world.judge(closed, began, nullptr);
    const bool is_given_up = closed.text.find(name) != std::string::npos;
    const bool may_be_given_up = node.has_lost_data || now() > began + 50s;
    if (is_declared && is_given_up &&
        (closed.code == 404 ? !node.has_lost_data : !may_be_given_up)) {
      violate(12, "{} is gone while its owner is connected: {}", name, closed.text);
    }
  }
}

// A subscriber whose connection drops, and that comes back at once.
void resubscribe(World& world, Dice& dice) {
  const std::string name = fresh_name(dice, "auto-delete");
  note("subscribes to {} again and again", name);
  Node& home = world.any_node(dice);
  bool is_last_subscribed = false;
  for (std::uint64_t n = dice.between(1, 8); n != 0; --n) {
    is_last_subscribed =
        world.attempt(dice.one_in(2) ? home : world.any_node(dice), [&](Client& client) {
          client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = name, .auto_delete = true});
          try {
            client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name});
          } catch (Closed& closed) {
            // The former consumer's end may come between the two calls.
            if (closed.code == 404) closed = {403, "the queue was in exclusive use"};
            throw;
          }
          client.serve(now() + pick<Time>(dice, {0s, 10ms, 1s}));
        });
  }
  if (is_last_subscribed) world.temporary_queues[name] = [] { return true; };
}

// One client deletes a queue at the moment at which others begin to use it.
void delete_under_users(World& world, Dice& dice) {
  Queue& queue = new_queue(world, dice);
  note("deletes {} {} while it is used", queue.name, to_json(queue.settings.arguments));
  if (!world.attempt(world.any_node(dice), [&](Client& client) { declare(client, queue); })) return;
  const Time moment = now() + pick<Time>(dice, {200ms, 4s});
  std::vector<os::Thread*> users;
  users.reserve(world.nodes.size());
  for (Node& node : world.nodes) {
    users.push_back(
        &World::start_thread("user", [&, delay = os::draw(dice, 0s, 30ms), gets = dice.one_in(3)] {
          try {
            Client client(node);
            client.on_delivery = [](const Delivery&) {};
            client.serve(moment + delay / (1 + delay.count() % 20));
            gets ? void(client.get(queue.name, true))
                 : void(client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = queue.name}));
            const auto is_told = [&] { return gets || client.was_cancelled; };
            while (!client.serve(now() + 1s, is_told) && !world.is_over) {
            }
            if (!is_told() && queue.is_deleted)
              violate(8, "a consumer of {} is not cancelled", queue.name);
          } catch (const Closed& closed) {
            world.judge(closed, moment, &queue);
          }
        }));
  }
  queue.is_deleted = world.attempt(world.any_node(dice), [&](Client& client) {
    client.serve(moment);
    client.call<amqp::QueueDeleteOk>(amqp::QueueDelete{.queue = queue.name});
  });
  for (os::Thread* user : users) World::join(*user);
}

void call_by_direct_reply(World& world, Dice& dice) {
  const std::string name = fresh_name(dice, "requests");
  note("calls a server at {}", name);
  const Time began = now();
  world.attempt(world.any_node(dice), [&](Client& server) {
    std::string address;
    server.on_delivery = [&](const Delivery& request) {
      address = request.decoded().reply_to.value();
      server.publish({.routing_key = address}, {}, request.body);
    };
    server.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = name, .exclusive = true});
    server.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name, .no_ack = true});
    constexpr std::string_view kReplyTo = "amq.rabbitmq.reply-to";
    Client caller(world.any_node(dice));
    std::string reply;
    caller.on_delivery = [&](const Delivery& delivery) { reply = delivery.body; };
    caller.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = kReplyTo, .no_ack = true});
    for (const std::string request : {"one", "two", "three"}) {
      caller.publish({.routing_key = name}, {.reply_to = kReplyTo}, request);
      caller.serve(now());
      // The request and the reply may each wait behind a backlog on a slow link.
      bool is_answered = false;
      for (int tries = 10; tries != 0 && !is_answered; --tries) {
        server.serve(now() + 500ms);
        is_answered = caller.serve(now() + 500ms, [&] { return reply == request; });
      }
      if (!is_answered && world.is_calm_since(began)) violate(8, "a direct reply does not come");
    }
    if (address.empty()) return;
    // This asks whether the caller is still there, and fails if it is not.
    server.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = address, .passive = true});
  });
}

// The subscriber stays until its node fails. A node that has counted it and has not restarted since
// knows that the queue was used.
void subscribe_to_mirrored_queue(World& world, Dice& dice) {
  const std::string name = fresh_name(dice, "auto-delete");
  note("subscribes to {}, which is mirrored", name);
  const Time began = now();
  if (!apply_policy(world.any_node(dice), name, {{"ha-mode", amqp::Value::text("all")}})) return;
  world.attempt(world.any_node(dice), [&](Client& client) {
    client.call<amqp::QueueDeclareOk>(
        amqp::QueueDeclare{.queue = name, .durable = true, .auto_delete = true});
    client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name});
    client.serve(now() + 100ms);
    if (world.is_calm_since(began)) {
      world.temporary_queues[name] = [&world, counted_at = now()] {
        return std::ranges::any_of(world.nodes,
                                   [&](const Node& node) { return node.up_since() < counted_at; });
      };
    }
    while (!world.is_over) client.serve(now() + 1s);
  });
}

// Whoever binds to a history exchange gets its last messages, wherever they were published.
void catch_up_on_history(World& world, Dice& dice) {
  const std::string name = fresh_name(dice, "history");
  note("catches up on {}", name);
  const Time began = now();
  const bool is_published = world.attempt(world.any_node(dice), [&](Client& client) {
    client.call<amqp::ExchangeDeclareOk>(
        amqp::ExchangeDeclare{.exchange = name, .type = "x-recent-history", .durable = true});
    for (const char* body : {"a", "b", "c"}) client.publish({.exchange = name}, {}, body);
    client.serve(now() + 500ms);
  });
  if (!is_published) return;
  world.attempt(world.any_node(dice), [&](Client& client) {
    std::string seen;
    client.on_delivery = [&](const Delivery& delivery) { seen += delivery.body; };
    client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = name, .exclusive = true});
    client.call<amqp::QueueBindOk>(amqp::QueueBind{0, name, name});
    client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name, .no_ack = true});
    client.serve(now() + 1s);
    if (seen != "abc" && world.is_calm_since(began)) violate(11, "the history is '{}'", seen);
    client.call<amqp::ExchangeDeleteOk>(amqp::ExchangeDelete{.exchange = name});
  });
}

// The event exchange tells of a queue that is declared at any node.
void watch_events(World& world, Dice& dice) {
  const std::string name = fresh_name(dice, "events"), probe = fresh_name(dice, "watched");
  note("watches events in {}", name);
  const Time began = now();
  world.attempt(world.any_node(dice), [&](Client& client) {
    int creations = 0;
    client.on_delivery = [&](const Delivery& event) {
      const amqp::Table headers = event.headers();
      const amqp::Value* about = headers.find("name");
      if (about && *about == amqp::Value::text(probe) && headers.find("durable")) ++creations;
    };
    client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = name, .exclusive = true});
    client.call<amqp::QueueBindOk>(amqp::QueueBind{0, name, "amq.rabbitmq.event", "#"});
    client.call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = name, .no_ack = true});
    Client declarer(world.any_node(dice));
    declarer.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = probe, .exclusive = true});
    client.serve(now() + 1s);
    if (creations != 1 && world.is_calm_since(began)) {
      violate(11, "the declaration of {} has caused {} events", probe, creations);
    }
    client.serve(world.busy_until);
  });
}

constexpr Activity kSessions[] = {
    {"bind and publish", 3, 0, bind_and_publish},
    {"declare everywhere", 2, 0, declare_everywhere},
    {"own an exclusive queue", 3, Activity::kLingers, own_exclusive_queue},
    {"resubscribe", 2, 0, resubscribe},
    {"delete under users", 2, Activity::kLingers, delete_under_users},
    {"be a crowd", 1, 0, be_a_crowd},
    {"call by direct reply", 1, 0, call_by_direct_reply},
    {"subscribe to a mirrored queue", 2, Activity::kLingers | Activity::kNeedsCluster,
     subscribe_to_mirrored_queue},
    {"return to an unused queue", 2, Activity::kIsFault | Activity::kNeedsCluster,
     return_to_unused_queue},
    {"catch up on history", 1, 0, catch_up_on_history},
    {"watch events", 1, Activity::kLingers, watch_events},
};

}  // namespace

std::span<const Activity> session_activities() {
  return kSessions;
}

}  // namespace coney::sim::cluster
