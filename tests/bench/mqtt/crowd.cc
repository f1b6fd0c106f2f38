#include "tests/bench/mqtt/crowd.h"

#include <string>
#include <utility>
#include <vector>

#include "tests/bench/failure.h"
#include "tests/bench/mqtt/clients.h"
#include "tests/bench/mqtt/sample.h"
#include "tests/bench/mqtt/traffic.h"

namespace bench::mqtt {
namespace {

// Three pairs put a publisher on each node of a cluster.
constexpr Load kBystanders{.groups = 3, .qos = 1, .window = 1};
constexpr double kPublishInterval = 0.005;  // Seconds, as is the next value.
constexpr double kWatchStep = 0.5;
constexpr std::uint64_t kWatchTurn = 1'000'000;
// The broker is at rest if it uses at most so many cores more than the bystanders' messages cost.
constexpr double kRestMargin = 0.1;
// The cost of such a message is the mean of so many, however long a busy machine takes for them.
constexpr std::uint64_t kMessagesForCost = 300;
// The cost may grow by this factor when the load of the machine changes.
constexpr double kCostMargin = 1.5;
constexpr std::size_t kGreetingsUnderWay = 500;

std::string topic_of(std::size_t member) {
  return fmt::format("crowd/{}/command", member);
}

class Crowd {
 public:
  Crowd(const Target& target, const CrowdOptions& options)
      : target_(target), options_(options), clients_(target), bystanders_(clients_, kBystanders) {
    greeter_ = clients_.add({});
    clients_.connect_all();
    watch();  // The first messages may make the broker set things up.
    cpu_per_message_ = measure_message_cost() * kCostMargin;
  }

  void arrive(Report& report) {
    for (std::size_t member = 0; member < options_.clients; ++member) add_member(member);
    const Sample before = Sample::of(target_);
    clients_.connect_all();
    const Sample used = Sample::of(target_) - before;
    watch_until_rest();
    const double grown = (Sample::of(target_) - before).broker_bytes;
    const auto count = static_cast<double>(options_.clients);
    report.add("arrival_seconds", used.time, "s");
    report.add("broker_cpu_us_per_arrival", used.broker_cpu * 1e6 / count, "us");
    report.add("generator_cpu_us_per_arrival", used.own_cpu * 1e6 / count, "us");
    report.add("broker_bytes_per_client", grown / count, "B");
  }

  // Sends each member a message, to prove that its subscription works.
  void greet() {
    std::size_t sent = 0;
    clients_.run_until("a delivery to a member of the crowd", [&] {
      for (; sent < options_.clients && sent < greeted_ + kGreetingsUnderWay; ++sent) {
        clients_.publish(greeter_, {.topic = topic_of(sent), .payload = "hello"});
      }
      return greeted_ == options_.clients;
    });
    watch_until_rest();
  }

  void leave(Report& report) {
    bystanders_.take_longest_wait();
    const Sample before = Sample::of(target_);
    // Closing all sockets takes a while, which must not count as a wait for the broker.
    for (std::size_t member = 0; member < members_.size(); ++member) {
      clients_.drop(members_[member]);
      if (member % 32 == 0) serve_bystanders(0);
    }
    watch_until_rest();
    const Sample used = Sample::of(target_) - before;
    report.add("longest_wait_ms", static_cast<double>(bystanders_.take_longest_wait()) / 1e6, "ms");
    report.add("departure_seconds", used.time, "s (until the broker was seen at rest)");
  }

 private:
  void add_member(std::size_t member) {
    auto on_delivery = [this, member, is_greeted = false](const Publish& delivery) mutable {
      if (std::exchange(is_greeted, true) || delivery.topic != topic_of(member)) {
        throw Failure("the subscriber of {} got a stray message on {}", topic_of(member),
                      delivery.topic);
      }
      ++greeted_;
    };
    members_.push_back(clients_.add(
        {.filter = topic_of(member), .qos = options_.qos, .on_delivery = on_delivery}));
  }

  void serve_bystanders(std::uint64_t timeout_ns) {
    if (now_seconds() >= next_publish_) {
      bystanders_.fill();
      next_publish_ = now_seconds() + kPublishInterval;
    }
    clients_.turn(timeout_ns);
  }

  double measure_message_cost() {
    const Sample before = Sample::of(target_);
    const std::uint64_t earlier = bystanders_.deliveries();
    while (bystanders_.deliveries() < earlier + kMessagesForCost) watch();
    const auto messages = static_cast<double>(bystanders_.deliveries() - earlier);
    return (Sample::of(target_) - before).broker_cpu / messages;
  }

  // Lets the bystanders publish for one step. Returns the broker's cores for other work.
  double watch() {
    const Sample before = Sample::of(target_);
    const std::uint64_t earlier = bystanders_.deliveries();
    while (now_seconds() < before.time + kWatchStep) serve_bystanders(kWatchTurn);
    bystanders_.drain();
    const Sample used = Sample::of(target_) - before;
    const auto messages = static_cast<double>(bystanders_.deliveries() - earlier);
    return (used.broker_cpu - messages * cpu_per_message_) / used.time;
  }

  // One quiet step is not enough, because the broker may have waited for its disk.
  void watch_until_rest() {
    const double deadline = now_seconds() + target_.timeout_seconds;
    for (int quiet_steps = 0; quiet_steps < 2;) {
      quiet_steps = watch() <= kRestMargin ? quiet_steps + 1 : 0;
      if (quiet_steps == 0 && now_seconds() > deadline) {
        throw Failure("the broker is still busy after {} s", target_.timeout_seconds);
      }
    }
  }

  Target target_;
  CrowdOptions options_;
  Clients clients_;
  Traffic bystanders_;
  Clients::Id greeter_ = 0;
  std::vector<Clients::Id> members_;
  std::size_t greeted_ = 0;
  double cpu_per_message_ = 0;  // The most seconds that a bystander's message takes the broker.
  double next_publish_ = 0;
};

}  // namespace

Report run_crowd(const Target& target, const CrowdOptions& options) {
  Report report("crowd");
  Crowd crowd(target, options);
  crowd.arrive(report);
  crowd.greet();
  crowd.leave(report);
  return report;
}

}  // namespace bench::mqtt
