#include "tests/crash/cluster/cluster_load.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "amqp/table.h"
#include "tests/bench/failure.h"

namespace coney::crash {
namespace {

using namespace std::chrono_literals;

constexpr std::uint32_t kQueues = 4;
constexpr std::uint32_t kPublishersEach = 2;

std::vector<bench::Uri> uris(const std::vector<std::string>& texts) {
  std::vector<bench::Uri> all;
  all.reserve(texts.size());
  for (const std::string& text : texts) all.push_back(bench::parse_uri(text));
  return all;
}

}  // namespace

ClusterLoad::ClusterLoad(const ClusterLoadOptions& options)
    : options_(options),
      random_(options.seed),
      scene_{.nodes = uris(options.nodes),
             .queues = {},
             .ledger = ledger_,
             .random = random_,
             .pulses = std::vector<Pulse>(kQueues),
             .ends = {},
             .rate = options.rate / (kQueues * kPublishersEach)} {
  for (std::uint32_t queue = 0; queue != kQueues; ++queue) {
    scene_.queues.push_back(fmt::format("crash.{}", queue));
    const auto number = static_cast<QueueNumber>(queue);
    for (std::uint32_t i = 0; i != kPublishersEach; ++i) {
      publishers_.push_back(std::make_unique<RoamingPublisher>(scene_, number));
      clients_.push_back(publishers_.back().get());
    }
    const std::uint32_t consumers = queue % 2 == 0 ? 1 : 3;
    for (std::uint32_t i = 0; i != consumers; ++i) {
      consumers_.push_back(std::make_unique<RoamingConsumer>(scene_, number, consumers == 1));
      clients_.push_back(consumers_.back().get());
    }
  }
}

bool ClusterLoad::run() {
  try {
    declare();
    while (!ended_ && ledger_.faults().empty()) {
      turn();
      listen();
      answer();
    }
    if (ledger_.faults().empty()) finish();
  } catch (const std::exception& error) {
    ledger_.fault(error.what());
  }
  for (const std::string& fault : ledger_.faults()) fmt::print("FAULT {}\n", fault);
  std::fflush(stdout);
  return ledger_.faults().empty();
}

// Each queue is declared at another node, which leads it at first. Classic queues would not outlive
// the faults of a cluster, so only a standalone node gets them.
void ClusterLoad::declare() {
  std::string arguments;
  amqp::encode_table(arguments, {{"x-delivery-limit", amqp::Value::int32(-1)},
                                 {"x-queue-type", amqp::Value::text("quorum")}});
  for (std::size_t i = 0; i != scene_.queues.size(); ++i) {
    const bool is_classic = scene_.nodes.size() == 1 && i >= kQueues / 2;
    bench::Client client(scene_.nodes[i % scene_.nodes.size()], {});
    client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{
        .queue = scene_.queues[i],
        .durable = true,
        .arguments = is_classic ? std::string_view() : std::string_view(arguments).substr(4)});
  }
}

void ClusterLoad::turn() {
  std::vector<pollfd> polled{{ended_ ? -1 : STDIN_FILENO, POLLIN, 0}};
  for (Roamer* client : clients_) {
    client->act();
    const short events = POLLIN | (client->has_unsent() ? POLLOUT : 0);
    polled.push_back({client->fd(), events, 0});
  }
  ::poll(polled.data(), polled.size(), 1);
  for (std::size_t i = 0; i != clients_.size(); ++i) {
    if (polled[i + 1].revents != 0) clients_[i]->read();
  }
}

// ---- what is asked ----

void ClusterLoad::listen() {
  pollfd ready{STDIN_FILENO, POLLIN, 0};
  if (::poll(&ready, 1, 0) <= 0) return;
  char buffer[256];
  const ssize_t count = ::read(STDIN_FILENO, buffer, sizeof buffer);
  ended_ = count <= 0;
  heard_.append(buffer, static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  if (heard_.find('\n') == heard_.npos) return;
  if (heard_ != "whole\n") throw bench::Failure("not understood: {}", heard_);
  heard_.clear();
  watch();
}

void ClusterLoad::watch() {
  asked_ = true;
  be_patient();
  ledger_.all_is_due();
  for (Roamer* client : clients_) client->watch();
}

void ClusterLoad::be_patient() {
  until_ = SteadyClock::now() + std::chrono::seconds(options_.patience);
}

void ClusterLoad::answer() {
  if (!asked_) return;
  if (!is_whole()) {
    if (std::exchange(came_up_to_, ledger_.came_up_to()) != ledger_.came_up_to()) be_patient();
    if (SteadyClock::now() > until_) tell_what_is_missing();
    return;
  }
  asked_ = false;
  SteadyClock::duration pause{};
  for (Pulse& pulse : scene_.pulses) pause = std::max(pause, std::exchange(pulse.longest, {}));
  fmt::print("whole {} {}\n", ledger_.confirmed_count(), pause / 1ms);
  std::fflush(stdout);
}

bool ClusterLoad::is_whole() {
  return std::all_of(clients_.begin(), clients_.end(),
                     [](const Roamer* each) { return each->goes_on(); }) &&
         ledger_.all_came();
}

void ClusterLoad::tell_what_is_missing() {
  for (const Roamer* client : clients_) {
    if (!client->goes_on()) ledger_.fault(client->name() + ": nothing comes any more");
  }
  ledger_.rest_is_lost();
}

// ---- the end ----

void ClusterLoad::finish() {
  scene_.finishing = true;
  be_patient();
  const auto in_time = [this] { return SteadyClock::now() < until_ && ledger_.faults().empty(); };
  const auto is_answered = [](const auto& each) { return each->open_count() == 0; };
  while (in_time() && !std::all_of(publishers_.begin(), publishers_.end(), is_answered)) turn();
  ledger_.all_is_due();
  while (in_time() && !ledger_.all_came()) turn();
  ledger_.rest_is_lost();
  while (in_time() && !is_empty()) {
    for (int i = 0; i != 100; ++i) turn();
  }
  if (!in_time()) ledger_.fault("the queues do not become empty");
  std::uint64_t refused = 0;
  for (const auto& each : publishers_) refused += each->refused();
  fmt::print("{} messages were confirmed, {} refused, {} came again\n", ledger_.confirmed_count(),
             refused, ledger_.again_count());
  for (const auto& [why, times] : scene_.ends)
    fmt::print("{} connections ended by {}\n", times, why);
}

bool ClusterLoad::is_empty() {
  bench::Client client(scene_.nodes[0], {});
  return std::all_of(scene_.queues.begin(), scene_.queues.end(), [&](const std::string& queue) {
    return client.call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = queue, .passive = true})
               .message_count == 0;
  });
}

}  // namespace coney::crash
