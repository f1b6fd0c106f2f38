#include "tests/crash/cluster/roamer.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/bench/failure.h"
#include "tests/bench/login.h"

namespace coney::crash {
namespace {

using namespace std::chrono_literals;

constexpr int kPatienceToOpen = 3;  // seconds; the node may stand still
constexpr auto kBetweenTries = 20ms;

}  // namespace

void Pulse::beat(SteadyClock::time_point now) {
  longest = std::max(longest, now - std::exchange(last, now));
}

void Roamer::act() {
  if (!connection_) open();
  if (!connection_) return;
  work();
  if (!connection_->write()) {
    connection_->read_rest();
    leaving_ = true;
  }
  if (leaving_) close();
}

void Roamer::read() {
  if (!connection_->read()) close();
}

void Roamer::open() {
  const auto now = SteadyClock::now();
  if (!opening_.valid()) {
    if (now < not_before_) return;
    node_ = scene_.random() % scene_.nodes.size();
    opening_ = std::async(std::launch::async, [uri = scene_.nodes[node_], prepare = preparation()] {
      bench::Client client(uri, {.timeout_seconds = kPatienceToOpen});
      prepare(client);
      return client;
    });
  }
  if (opening_.wait_for(0s) != std::future_status::ready) return;
  try {
    connection_ =
        std::make_unique<Connection>(opening_.get(), static_cast<Connection::Handler&>(*this));
    opened();
  } catch (const bench::Failure&) {  // the node is down, or not up yet
    not_before_ = now + kBetweenTries;
  }
}

void Roamer::close() {
  leaving_ = false;
  connection_.reset();
  closed();
}

void Roamer::on_answer(std::uint32_t id, std::string_view arguments) {
  if (id == amqp::ConnectionBlocked::kMethod.id.packed()) return;
  if (id == amqp::ConnectionUnblocked::kMethod.id.packed()) return;
  ++scene_.ends[bench::describe_method(id, arguments)];
  leaving_ = true;
}

std::string Roamer::place() const {
  return fmt::format("of {} {} {}", scene_.queues[static_cast<std::size_t>(queue_)],
                     connection_ ? "at" : "on its way to", scene_.nodes[node_].host);
}

}  // namespace coney::crash
