#pragma once
// A client of a cluster: when its connection ends it goes on at another node, or at the same one.

#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "tests/bench/uri.h"
#include "tests/crash/cluster/cluster_ledger.h"
#include "tests/crash/connection.h"

namespace coney::crash {

using SteadyClock = std::chrono::steady_clock;
using Random = std::mt19937_64;

inline bool one_in(Random& random, unsigned many) {
  return random() % many == 0;
}
inline std::uint64_t between(Random& random, std::uint64_t first, std::uint64_t last) {
  return first + random() % (last - first + 1);
}

// How long a queue has confirmed nothing.
struct Pulse {
  SteadyClock::time_point last = SteadyClock::now();
  SteadyClock::duration longest{};

  void beat(SteadyClock::time_point now);
};

// What all clients share.
struct ClusterScene {
  std::vector<bench::Uri> nodes;
  std::vector<std::string> queues;  // names
  ClusterLedger& ledger;
  Random& random;
  std::vector<Pulse> pulses;  // by queue
  std::map<std::string, unsigned>
      ends;                // why connections ended, other than with their node: how often
  double rate = 0;         // of each publisher, messages/s
  bool finishing = false;  // nothing more is published
};

class Roamer : protected Connection::Handler {
 public:
  Roamer(ClusterScene& scene, QueueNumber queue) : scene_(scene), queue_(queue) {}
  ~Roamer() override = default;
  Roamer(const Roamer&) = delete;
  Roamer& operator=(const Roamer&) = delete;

  // Connects when it is not, does its work, writes.
  void act();
  // What the socket has.
  void read();
  int fd() const { return connection_ ? connection_->fd() : -1; }
  bool has_unsent() const { return connection_ && connection_->unsent() != 0; }

  // From here on until goes_on() the node has to have done something for it.
  void watch() { was_served_ = false; }
  bool goes_on() const { return connection_ && was_served_; }
  virtual std::string name() const = 0;

 protected:
  // What is done on a new connection, in a thread of its own.
  virtual std::function<void(bench::Client&)> preparation() = 0;
  virtual void opened() = 0;
  virtual void work() = 0;
  virtual void closed() = 0;
  void served() { was_served_ = true; }
  void leave() { leaving_ = true; }
  void on_answer(std::uint32_t id, std::string_view arguments) override;
  std::string place() const;

  ClusterScene& scene_;
  const QueueNumber queue_;
  std::unique_ptr<Connection> connection_;

 private:
  void open();
  void close();

  std::future<bench::Client> opening_;
  std::size_t node_ = 0;
  SteadyClock::time_point not_before_;
  bool was_served_ = false, leaving_ = false;
};

}  // namespace coney::crash
