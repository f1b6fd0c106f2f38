// A webhook hears once of the start and once of the end of a finding, while it fails for a time and
// while the reporter is lost.

#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>

#include <boost/json.hpp>

#include "broker/base/transport/file_descriptor.h"
#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster {
namespace {

class Webhook {
 public:
  Webhook() {
    const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(kPort)};
    if (::bind(listener_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
        ::listen(listener_.get(), 16) != 0)
      violate(6, "the webhook cannot listen");
    thread_ = &World::start_thread("webhook", [this] { serve(); });
  }
  Webhook(const Webhook&) = delete;
  Webhook& operator=(const Webhook&) = delete;
  ~Webhook() {
    is_over_ = true;
    World::join(*thread_);
  }

  static std::string url() { return fmt::format("http://{}:{}", os::this_machine().name(), kPort); }
  void refuse(std::uint64_t requests) { refusals_ = requests; }
  // `wanted` has "+" for each start and "-" for each end.
  void await(std::string_view kind, const Node& node, std::string_view wanted) {
    const std::string& heard = heard_[fmt::format("{} {}", kind, node.name())];
    if (!becomes_true(200s, [&] { return heard.size() >= wanted.size(); }) || heard != wanted)
      violate(9, "the webhook has heard '{}' of {} instead of '{}'", heard, kind, wanted);
  }

 private:
  static constexpr std::uint16_t kPort = 9093;

  void serve() {
    for (pollfd watched{.fd = listener_.get(), .events = POLLIN}; !is_over_;) {
      if (::poll(&watched, 1, 1000) != 1) continue;
      const FileDescriptor client(::accept4(listener_.get(), nullptr, nullptr, 0));
      const boost::json::value body = read_body(client.get());
      if (body.is_null()) continue;
      const std::string reply =
          fmt::format("HTTP/1.1 {} \r\nContent-Length: 0\r\n\r\n", refusals_ == 0 ? 200 : 503);
      refusals_ == 0 ? take(body) : void(--refusals_);
      ::send(client.get(), reply.data(), reply.size(), MSG_NOSIGNAL);
    }
  }
  // Returns null if the request does not arrive whole.
  static boost::json::value read_body(int client) {
    std::string text;
    std::array<char, 4096> buffer{};
    for (pollfd watched{.fd = client, .events = POLLIN}; ::poll(&watched, 1, 5000) == 1;) {
      const ssize_t count = ::read(client, buffer.data(), buffer.size());
      if (count <= 0) break;
      text.append(buffer.data(), static_cast<std::size_t>(count));
      boost::system::error_code error;
      auto body = boost::json::parse(text.substr(std::min(text.find('{'), text.size())), error);
      if (!error) return body;
    }
    return nullptr;
  }
  void take(const boost::json::value& body) {
    for (const boost::json::value& alert : body.at("alerts").as_array()) {
      const std::string key = fmt::format("{} {}", alert.at("kind").as_string().c_str(),
                                          alert.at("name").as_string().c_str());
      note("hears {} {}", key, heard_[key] += alert.at("status") == "firing" ? '+' : '-');
    }
  }

  const FileDescriptor listener_{::socket(AF_INET, SOCK_STREAM, 0)};
  os::Thread* thread_ = nullptr;
  std::map<std::string, std::string> heard_;
  std::uint64_t refusals_ = 0;
  bool is_over_ = false;
};

Node& reporter_of(World& world) {
  const auto reports = [](const Node& node) {
    const HttpAnswer answer = node.get("/api/coney/findings/reporter");
    return answer && answer.body.at("reports") == true;
  };
  if (!becomes_true(30s, [&] { return std::ranges::count_if(world.nodes, reports) == 1; }, 1s))
    violate(9, "the nodes do not agree on one reporter");
  return *std::ranges::find_if(world.nodes, reports);
}

void expect_one_past_alarm(const Node& asked) {
  const auto has_it = [&] {
    const HttpAnswer answer = asked.get("/api/coney/findings/history");
    if (!answer) return false;
    std::string alarms;
    for (const boost::json::value& row : answer.body.at("findings").as_array()) {
      if (row.at("kind") == "disk_alarm") alarms += row.at("ended_at").is_null() ? "open" : "ended";
    }
    return alarms == "ended";
  };
  if (!becomes_true(20s, has_it, 1s))
    violate(9, "{} has a wrong history of findings", asked.name());
}

void alerts_outlive_reporter(World& world, Dice& dice) {
  Webhook webhook;
  insist_on(pick(dice, world.nodes), {"set_alert_target", "hook", Webhook::url()});
  Node& reporter = reporter_of(world);
  Node& alarmed = other_node(world, dice, reporter);
  const Disturbance disturbance(world);
  webhook.refuse(dice.below(4));
  alarmed.request("PUT", "/api/coney/alarms/disk");
  webhook.await("disk_alarm", alarmed, "+");
  sleep(3s);  // A crash before the other nodes have the record of a delivery repeats the alert.
  {
    const Claim claim(world, reporter);
    Cuts cuts;
    dice.one_in(2) ? cuts.isolate(world, reporter) : reporter.kill();
    webhook.await("node_down", reporter, "+");
    sleep(3s);
  }
  webhook.refuse(dice.below(4));
  alarmed.request("DELETE", "/api/coney/alarms/disk");
  webhook.await("node_down", reporter, "+-");
  webhook.await("disk_alarm", alarmed, "+-");
  for (const Node& node : world.nodes) expect_one_past_alarm(node);
  insist_on(alarmed, {"clear_alert_target", "hook"});
}

constexpr Shortage kAlertShortages[] = {{"alerts-outlive-reporter", alerts_outlive_reporter}};

}  // namespace

std::span<const Shortage> alert_shortages() {
  return kAlertShortages;
}

}  // namespace coney::sim::cluster
