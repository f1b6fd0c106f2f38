#include "tests/bench/stream/commands.h"

#include <chrono>
#include <thread>

#include "tests/bench/confirm_window.h"
#include "tests/bench/failure.h"
#include "tests/bench/process_usage.h"
#include "tests/bench/stream/connection.h"
#include "tests/bench/stream/history_check.h"
#include "tests/bench/stream/keys.h"
#include "tests/bench/stream/publish_frames.h"

namespace bench::stream {
namespace {

constexpr std::uint8_t kSubscriptionId = 0;
constexpr std::uint16_t kFromFirst = 1;

// Measures the time and the CPU times since its construction.
class Meter {
 public:
  explicit Meter(const Target& target) : pids_(target.pids) {}

  double seconds() const { return static_cast<double>(now_ns() - began_) / 1e9; }

  Report report(std::string_view mode, std::uint64_t messages) const {
    const double time = seconds(), count = static_cast<double>(messages);
    Report report(mode);
    report.add("messages", count);
    report.add("seconds", time, "s");
    report.add("messages_per_second", count / time, "/s");
    if (!pids_.empty())
      report.add("broker_cpu_us_per_message", (broker_cpu() - broker_cpu_) * 1e6 / count, "us");
    report.add("client_cpu_us_per_message", (own_cpu() - own_cpu_) * 1e6 / count, "us");
    return report;
  }

 private:
  double broker_cpu() const { return usage_of(pids_).cpu_seconds; }
  static double own_cpu() { return cpu_seconds_of(::pthread_self()); }

  std::vector<int> pids_;
  double broker_cpu_ = broker_cpu();
  double own_cpu_ = own_cpu();
  std::uint64_t began_ = now_ns();
};

// Returns the stream's leader, and then at least so many followers.
std::vector<Node> await_replicas(const Target& target, std::size_t followers) {
  Connection connection(target, target.node);
  for (const Meter waited(target); waited.seconds() < target.timeout_seconds;) {
    Placement placement = connection.locate(target.stream);
    if (placement.leader && placement.followers.size() >= followers) {
      placement.followers.insert(placement.followers.begin(), *placement.leader);
      return placement.followers;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  throw Failure("the stream {} lacks a leader or {} followers", target.stream, followers);
}

void take_confirms(Connection& connection, ConfirmWindow& window) {
  amqp::Decoder from = connection.receive(key::kPublishConfirm);
  from.u8();
  for (std::uint32_t left = from.u32(); left > 0; --left) {
    const std::uint64_t id = from.u64();
    if (window.confirm(id, false) != 1) throw Failure("a confirm has the unexpected id {}", id);
  }
}

struct Chunks {
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;
};

// The credit is renewed when half of it is used.
void read_history(Connection& connection, const Target& target, const ReadOptions& options,
                  Chunks& chunks) {
  Fields subscription;
  subscription.number(kSubscriptionId).text(target.stream).number(kFromFirst);
  connection.ask("the subscription", key::kSubscribe, subscription.number(options.credit).count(0));
  std::uint16_t used = 0;
  for (HistoryCheck check(options.messages); !check.is_complete(); ++used) {
    if (used * 2 >= options.credit)
      connection.send(key::kCredit,
                      Fields().number(kSubscriptionId).number(std::exchange(used, 0)));
    amqp::Decoder from = connection.receive(key::kDeliver);
    from.u8();
    check.take(from.rest());
    ++chunks.count;
    chunks.bytes += from.remaining();
  }
  connection.ask("the end of the subscription", key::kUnsubscribe,
                 Fields().number(kSubscriptionId));
}

}  // namespace

Report run_identify(const Target& target) {
  Report report("identify");
  report.add_text("product", Connection(target, target.node).product());
  return report;
}

Report run_create(const Target& target, const CreateOptions& options) {
  Fields fields;
  fields.text(target.stream).count(options.arguments.size());
  for (const std::string_view argument : options.arguments) {
    const std::size_t equals = argument.find('=');
    if (equals == std::string_view::npos) throw Failure("{} is not KEY=VALUE", argument);
    fields.text(argument.substr(0, equals)).text(argument.substr(equals + 1));
  }
  Connection(target, target.node).ask("the new stream", key::kCreate, fields);
  Report report("create");
  report.add("replicas", static_cast<double>(await_replicas(target, options.followers).size()));
  return report;
}

Report run_delete(const Target& target) {
  Connection(target, target.node).ask("the deletion", key::kDelete, Fields().text(target.stream));
  return Report("delete");
}

Report run_publish(const Target& target, const PublishOptions& options) {
  if (options.window < options.messages_per_frame)
    throw Failure("the window is smaller than one frame");
  PublishFrames frames(options.body_size, options.messages_per_frame);
  Connection connection(target, await_replicas(target, 0).front());
  if (connection.frame_max() != 0 && frames.largest_frame() > connection.frame_max())
    throw Failure("a frame may have {} bytes; lower --per-frame", connection.frame_max());
  connection.ask("the publisher", key::kDeclarePublisher,
                 Fields().number(kPublisherId).text("").text(target.stream));

  ConfirmWindow window;
  std::uint64_t messages = 0, bytes = 0;
  const Meter meter(target);
  do {
    while (window.unconfirmed() + options.messages_per_frame > options.window)
      take_confirms(connection, window);
    const std::string_view frame = frames.next(messages + 1, options.first_number + messages);
    connection.send_frame(frame);
    window.publish(options.messages_per_frame);
    messages += options.messages_per_frame;
    bytes += frame.size();
  } while (bytes < options.max_bytes && meter.seconds() < options.seconds);
  while (window.unconfirmed() > 0) take_confirms(connection, window);
  return meter.report("publish", messages);
}

Report run_read(const Target& target, const ReadOptions& options) {
  const std::vector<Node> replicas = await_replicas(target, 0);
  Connection connection(target, replicas.back());
  Chunks chunks;
  std::uint64_t messages = 0;
  const Meter meter(target);
  do {
    read_history(connection, target, options, chunks);
    messages += options.messages;
  } while (meter.seconds() < options.seconds);
  Report report = meter.report("read", messages);
  const auto count = static_cast<double>(chunks.count);
  report.add("messages_per_chunk", static_cast<double>(messages) / count);
  report.add("bytes_per_chunk", static_cast<double>(chunks.bytes) / count);
  report.add_text("replica", replicas.size() > 1 ? "follower" : "leader");
  return report;
}

}  // namespace bench::stream
