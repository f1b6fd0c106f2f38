// Applications that use what only AMQP 1.0 has. Each declares a queue of its own through the
// management link, and ends with a check that the audit waits for.

#include <fmt/ranges.h>

#include <climits>

#include "tests/sim/cluster/activities/reconnect.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/protocols/amqp10_session.h"
#include "tests/sim/cluster/protocols/mqtt_checks.h"
#include "tests/sim/cluster/protocols/protocol_choice.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

// One queue and its publisher.
class Application {
 public:
  Application(World& world, Dice& dice, QueueType type)
      : world_(world),
        queue_(world.queues.emplace_back(Queue{fresh_name(dice, "linked"), Settings{type}})),
        checking_(std::in_place, world.awaited_checks) {
    queue_.settings.arguments = draw_arguments(dice, type, queue_.name);
    queue_.may_vanish = true;
  }
  Application(const Application&) = delete;
  Application& operator=(const Application&) = delete;
  ~Application() {
    end_checks();
    for (os::Thread* thread : threads_) World::join(*thread);
  }

  Queue& queue() const { return queue_; }
  void end_checks() { checking_.reset(); }

  // Returns false if the queue could not be declared.
  bool begin(Dice& dice) {
    const Time began = now();
    if (!declare(dice)) return false;
    await_bindings(world_, began);
    start(dice, "publisher", [this](Dice& own) { publish(own); });
    return true;
  }

  void start(Dice& dice, std::string name, std::function<void(Dice&)> work) {
    const auto run = [work = std::move(work), seed = dice.next()] {
      Dice own(seed);
      work(own);
    };
    threads_.push_back(&World::start_thread(std::move(name), run));
  }

  void run(Dice& dice, const std::function<bool()>& goes_on,
           const std::function<void(Amqp10Session&)>& work) {
    const auto open = [&](Node& node) {
      return std::make_unique<Amqp10Session>(world_, node, dice.next());
    };
    const auto can_go_on = [&] {
      return goes_on() && !(world_.is_audited && world_.may_be_gone(queue_));
    };
    run_sessions(world_, dice, &queue_, can_go_on, open, work);
  }

  // Calls `pull` again and again, which returns whether it has reached the end of the queue.
  // Returns true when that has happened after the faults, and false when the session is to end.
  bool pull_to_the_end(Dice& dice, Amqp10Session& session, const std::function<bool()>& pull) {
    const Time longest_pause = pick<Time>(dice, {100ms, 1s});
    const Time leaves_at = now() + os::draw(dice, 0s, pick<Time>(dice, {3s, 1h, 1h}));
    while (!session.has_lost_subscription() && (now() < leaves_at || world_.is_audited)) {
      const bool is_last = world_.is_audited;
      if (pull() && is_last) return true;
      if (is_last) continue;
      session.serve(now() + (now() < world_.busy_until ? os::draw(dice, 0s, longest_pause) : 1s));
    }
    return false;
  }

 private:
  bool declare(Dice& dice) {
    const Time began = now();
    Settings& settings = queue_.settings;
    if (settings.type == QueueType::kClassic && world_.is_calm_since(began) && !dice.one_in(3))
      draw_mirroring(dice, world_.nodes.size(), settings.policy);
    note_settings(world_, queue_);
    note("declares {} {} {}", queue_.name, to_json(settings.arguments), to_json(settings.policy));
    if (!settings.policy.empty() &&
        !apply_policy(world_.any_node(dice), queue_.name, settings.policy))
      return false;
    try {
      Amqp10Client client(world_, world_.any_node(dice), dice.next());
      client.declare(queue_);
      queue_.may_vanish = false;
      client.bind(queue_, "amq.direct");
      return true;
    } catch (const Closed& closed) {
      world_.judge(closed, began, nullptr);
      return false;
    }
  }

  void publish(Dice& dice) {
    const Route route{dice.one_in(2) ? "amq.direct" : "", queue_.name, {&queue_}};
    const std::size_t largest = pick<std::size_t>(dice, {20, 2000});
    const auto goes_on = [&] { return now() < world_.busy_until; };
    const ProtocolChoice protocol = ProtocolChoice::either_amqp(world_, dice);
    run_sessions(world_, dice, &queue_, goes_on, protocol, [&](Session& session) {
      Publisher publisher(world_, session);
      for (; goes_on(); session.serve(now() + os::draw(dice, 0s, 1s))) {
        publisher.await_confirms(10);
        for (std::uint64_t n = dice.between(1, 8); n != 0; --n)
          publisher.publish(route, {.size = dice.below(largest)});
      }
      publisher.await_confirms();
    });
  }

  World& world_;
  Queue& queue_;
  std::optional<Holding> checking_;
  std::vector<os::Thread*> threads_;
};

// The only consumer of a queue asks for what is there now, as JMS does in receiveNoWait().
void pull_by_draining(World& world, Dice& dice) {
  using enum QueueType;
  Application application(world, dice, pick(dice, {kClassic, kQuorum, kQuorum}));
  if (!application.begin(dice)) return;
  Queue& queue = application.queue();
  constexpr std::uint16_t kMostCredit = 20;
  std::size_t abandoned_credit = 0;  // The links of earlier sessions may hold so many messages.
  std::optional<MessageId> poison;   // It comes back, with its annotations, throughout the faults.
  bool is_finished = false;
  const auto work = [&](Amqp10Session& session) {
    session.pull_only();
    Consumer consumer(world, session, queue, {.prefetch = kMostCredit});
    is_finished = application.pull_to_the_end(dice, session, [&] {
      const Time asked_at = now();
      const auto credit = static_cast<std::uint32_t>(dice.between(1, kMostCredit));
      abandoned_credit += credit;
      const bool is_empty = session.pull(credit);
      if (!session.has_lost_subscription()) abandoned_credit -= credit;
      const std::vector<MessageId> left = world.ledger.undelivered(queue, asked_at);
      if (is_empty && left.size() > abandoned_credit) {
        violate(8, "a drain of {} has left credit unused, but message {} was ready", queue.name,
                left.back());
      }
      for (const MessageId id : consumer.unsettled_messages()) {
        if (!poison) poison = id;
        const bool keeps = now() >= world.busy_until || (id != poison && !dice.one_in(4));
        consumer.settle(keeps ? Verdict::kAck : Verdict::kRequeue);
      }
      return is_empty;
    });
    session.ignore_deliveries();
  };
  const auto goes_on = [&] { return !is_finished; };
  application.run(dice, goes_on, work);
}

struct StreamFilter {
  std::string kind;
  v10::Item value;
  bool (*matches)(MessageId id);  // For a message of AMQP 1.0. The others have no such fields.
};

StreamFilter draw_stream_filter(Dice& dice) {
  return pick<StreamFilter>(
      dice,
      {{"amqp:sql-filter", std::string("colour = 'blue' AND number % 2 = 1"),
        [](MessageId id) { return colour_of(id) == "blue" && id % 2 == 1; }},
       {"amqp:sql-filter", std::string("p.subject LIKE 'inv%' OR number % 50 = 1"),
        [](MessageId id) { return subject_of(id).starts_with("inv") || id % 50 == 1; }},
       {"amqp:properties-filter", v10::symbol_map({{"subject", std::string("&p:order")}}),
        [](MessageId id) { return subject_of(id).starts_with("order"); }},
       {"amqp:application-properties-filter", v10::string_map({{"colour", std::string("red")}}),
        [](MessageId id) { return colour_of(id) == "red"; }}});
}

// The reader goes on behind its last offset when it has connected again.
class FilteredReader {
 public:
  FilteredReader(World& world, Queue& stream, StreamFilter filter)
      : world_(world), stream_(stream), filter_(std::move(filter)) {}

  void subscribe(Amqp10Session& session) {
    const bool is_sql = filter_.kind == "amqp:sql-filter";
    session.add_filter(is_sql ? "sql-filter" : filter_.kind,
                       v10::described(filter_.kind, filter_.value));
    session.pull_only();
    const StreamStart start{StreamStart::Kind::kOffset, next_offset_};
    session.subscribe({.queue = stream_.name, .start = start}, [&](const Received& delivery) {
      take(delivery);
      session.settle(delivery.tag, Verdict::kAck);
    });
  }

  void check_has_all(Time confirmed_before) const {
    for (const MessageId id : world_.ledger.untouched(stream_, confirmed_before)) {
      if (matches(id) && !seen_.contains(id))
        violate(8, "the filter of {} has left out message {}", stream_.name, id);
    }
  }

 private:
  bool matches(MessageId id) const {
    return world_.bare_messages.contains(id) && filter_.matches(id);
  }

  void take(const Received& delivery) {
    const MessageId id = world_.ledger.id_of(delivery);
    const std::int64_t offset = delivery.offset.value_or(-1);
    trace(Verbosity::kMessages, "message {} passes the filter at offset {}", id, offset);
    if (!matches(id)) violate(11, "{} delivers message {} against the filter", stream_.name, id);
    if (offset < next_offset_ && !world_.may_be_gone(stream_))
      violate(3, "{} delivers offset {} in place of {}", stream_.name, offset, next_offset_);
    next_offset_ = offset + 1;
    seen_.insert(id);
  }

  World& world_;
  Queue& stream_;
  const StreamFilter filter_;
  std::int64_t next_offset_ = 0;
  std::set<MessageId> seen_;
};

void filter_stream(World& world, Dice& dice) {
  Application application(world, dice, QueueType::kStream);
  if (!application.begin(dice)) return;
  FilteredReader reader(world, application.queue(), draw_stream_filter(dice));
  bool is_finished = false;
  const auto work = [&](Amqp10Session& session) {
    reader.subscribe(session);
    is_finished = application.pull_to_the_end(dice, session, [&] {
      const Time asked_at = now();
      const bool is_at_end = session.pull(pick(dice, {1U, 5U, 300U}));
      if (is_at_end) reader.check_has_all(asked_at);
      return is_at_end;
    });
  };
  const auto goes_on = [&] { return !is_finished; };
  application.run(dice, goes_on, work);
}

// The subscribed sessions of a queue with a single active consumer, and their priorities.
using Candidates = std::map<const Amqp10Session*, int>;

void stand_by(World& world, Dice& dice, Application& application, Candidates& candidates,
              int priority) {
  const Time longest_session = pick<Time>(dice, {2s, 10s, 1h});
  const auto is_busy = [&] { return now() < world.busy_until; };
  const auto goes_on = [&] { return !world.is_over; };
  application.run(dice, goes_on, [&](Amqp10Session& session) {
    Consumer consumer(world, session, application.queue(),
                      {.prefetch = pick<std::uint16_t>(dice, {1, 20}), .priority = priority});
    const Serving serving(application.queue());
    candidates[&session] = priority;
    const std::shared_ptr<void> listed(nullptr, [&](void*) { candidates.erase(&session); });
    const Time leaves_at = now() + os::draw(dice, 0s, longest_session);
    while (goes_on() && !session.has_lost_subscription() && (now() < leaves_at || !is_busy())) {
      session.serve(now() + 500ms, [&] { return consumer.unsettled() != 0; });
      if (is_busy()) session.serve(now() + os::draw(dice, 0s, 200ms));
      while (consumer.unsettled() != 0)
        consumer.settle(is_busy() && dice.one_in(4) ? Verdict::kRequeue : Verdict::kAck);
    }
    session.ignore_deliveries();
  });
}

void check_one_is_active(const World& world, const Queue& queue, const Candidates& candidates,
                         int highest_priority) {
  std::vector<int> active;
  const auto is_right = [&] {
    active.clear();
    for (const auto& [session, priority] : candidates) {
      if (session->is_active()) active.push_back(priority);
    }
    return active == std::vector{highest_priority} || world.may_be_gone(queue);
  };
  if (becomes_true(10s, is_right)) return;
  violate(8, "the consumers of {} that believe they are active have the priorities [{}], not [{}]",
          queue.name, fmt::join(active, ", "), highest_priority);
}

void share_single_active_queue(World& world, Dice& dice) {
  Candidates candidates;
  Application application(world, dice, QueueType::kQuorum);
  Queue& queue = application.queue();
  queue.settings.arguments.set("x-single-active-consumer", amqp::Value::boolean(true));
  if (!application.begin(dice)) return;
  int highest = INT_MIN;
  const auto add_candidate = [&](int priority) {
    highest = std::max(highest, priority);
    application.start(dice, "candidate", [&, priority](Dice& own) {
      stand_by(world, own, application, candidates, priority);
    });
  };
  for (std::uint64_t n = dice.between(2, 3); n != 0; --n) add_candidate(pick(dice, {-1, 0, 0, 5}));
  while (!world.is_audited) sleep(200ms);
  check_one_is_active(world, queue, candidates, highest);
  add_candidate(highest + 1);
  check_one_is_active(world, queue, candidates, highest);
}

constexpr Activity kAmqp10Activities[] = {
    {"pull by draining", 3, Activity::kLingers, pull_by_draining},
    {"filter a stream", 2, Activity::kLingers, filter_stream},
    {"share a single active consumer's queue", 2, Activity::kLingers, share_single_active_queue},
};

}  // namespace

std::span<const Activity> amqp10_activities() {
  return kAmqp10Activities;
}

}  // namespace coney::sim::cluster
