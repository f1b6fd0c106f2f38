#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "mgmt-ui/features/findings/finding.h"

namespace coney::management::findings {
namespace {

constexpr double kRecent =
    600'000;  // Milliseconds after which a failure says nothing of the present.

std::string blocked_publishers(Row connections) {
  constexpr std::size_t kNamed = 3;
  std::vector<std::string> names;
  for (const Row& one : connections.items()) {
    const std::string given = one["user_provided_name"].text();
    if (one["state"].text() == "blocked")
      names.push_back(given.empty() ? one["name"].text() : given);
  }
  const std::size_t all = names.size();
  if (all == 0) return "Any connection that publishes will be blocked.";
  names.resize(std::min(all, kNamed));
  return fmt::format("{} blocked: {}{}.", amount_is(static_cast<double>(all), "publisher"),
                     joined(names, ", "), all > kNamed ? " and others" : "");
}

std::string unroutable_key(Row one, double now) {
  const auto part = [one](const char* what) {
    return one[what].number() > 0 ? count(one[what].number()) + " " + what : "";
  };
  const std::string key = one["routing_key"].text(), client = one["user_provided_name"].text(),
                    user = one["user"].text();
  return fmt::format(
      "{} from {}: {}, most recently {} ago",
      key.empty() ? "Empty routing key" : "Routing key " + key,
      client.empty() ? user + " at " + one["connection"].text() : client + " (" + user + ")",
      joined({part("dropped"), part("returned")}, ", "), duration(now - one["last_at"].number()));
}

Finding of_exchange(const std::string& vhost, const std::string& name, bool drops) {
  const std::string shown = name.empty() ? "amq.default" : name;
  return {
      .kind = "unroutable",
      .vhost = vhost,
      .name = shown,
      .weight = drops ? 560 : 370,
      .title = fmt::format("Messages to {} ({}) are unroutable",
                           name.empty() ? "the default exchange" : name, vhost),
      .reason = drops ? "The messages match no queue. They are dropped unless the publisher sets "
                        "the mandatory flag."
                      : "The messages match no queue and are returned to their publishers.",
      .fix =
          name.empty()
              ? "Declare the queue that the routing key names, or correct the key in the publisher."
              : "Bind a queue with this routing key, or correct the key in the publisher. An "
                "alternate exchange can collect unroutable messages.",
      .page = {"exchanges", vhost, shown},
      .tab = name.empty() ? "" : "bindings"};
}

}  // namespace

void check_alarm(Row alarm, Row connections, Findings& found) {
  const bool is_disk = alarm["name"].text() == "disk";
  const std::string node = alarm["node"].text();
  const double amount = alarm[is_disk ? "free" : "used"].number(), limit = alarm["limit"].number();
  const bool is_within_limit = is_disk ? amount >= limit : amount <= limit;
  found.push_back(
      {.kind = is_disk ? "disk_alarm" : "memory_alarm",
       .name = node,
       .weight = is_disk ? 950 : 900,
       .title = (is_disk ? "Disk alarm on " : "Memory alarm on ") + node,
       .reason = joined(
           {fmt::format("{} is {}; the limit is {}.", is_disk ? "Free disk space" : "Memory use",
                        bytes(amount), bytes(limit)),
            is_within_limit ? "The alarm was set manually or is about to clear." : "",
            blocked_publishers(connections)}),
       .fix = is_disk ? "Free up disk space, or let consumers drain the queues."
                      : "Let consumers catch up, delete or purge unused queues, or raise "
                        "vm_memory_high_watermark.",
       .page = {"nodes", node}});
}

void check_unroutable(Row rows, double now, Findings& found) {
  std::map<std::pair<std::string, std::string>, std::vector<Row>> exchanges;
  for (const Row& one : rows.items())
    exchanges[{one["vhost"].text(), one["exchange"].text()}].push_back(one);
  for (const auto& [exchange, keys] : exchanges) {
    const bool drops =
        std::ranges::any_of(keys, [](Row one) { return one["dropped"].number() > 0; });
    Finding& finding = found.emplace_back(of_exchange(exchange.first, exchange.second, drops));
    // Nobody may be meant to listen to a broadcast.
    if (keys.front()["broadcast"].is(true)) finding.weight = 290;
    for (const Row& one : keys) finding.details.push_back(unroutable_key(one, now));
    constexpr std::size_t kMostKeys = 100;
    finding.details.resize(std::min(keys.size(), kMostKeys));
    std::ranges::sort(finding.details);
  }
}

void check_alert_targets(Row targets, Findings& found) {
  constexpr double kToleratedFailures = 2;
  for (const Row& target : targets.items()) {
    if (target["failures"].number() <= kToleratedFailures && target["state"].text() != "invalid")
      continue;
    found.push_back({.kind = "alerts_failing",
                     .name = target["name"].text(),
                     .weight = 540,
                     .title = "Alerts do not reach " + target["name"].text(),
                     .reason = "The last error was: " + target["error"].text() + ".",
                     .fix = "Correct the target, and send it a test. Waiting alerts are retried.",
                     .page = {"alerts"}});
  }
}

void check_login_backends(Row backends, double now, Findings& found) {
  std::map<std::string, std::vector<std::string>> failing;
  for (const Row& one : backends.items()) {
    if (!one["failing_since"].exists() || now - one["failed_at"].number() >= kRecent) continue;
    failing[one["name"].text()].push_back(fmt::format("{}, for {}: {}", one["node"].text(),
                                                      duration(now - one["failing_since"].number()),
                                                      one["last_error"].text()));
  }
  for (const auto& [name, details] : failing) {
    found.push_back({.kind = "login_backend_failing",
                     .name = name,
                     .weight = 800,
                     .title = "The login backend " + name + " is failing",
                     .reason = name == "oauth2"
                                   ? "The identity provider does not answer properly. Tokens with "
                                     "a known signing key still work, and others are refused."
                                   : "Its users cannot log in, and their connections are refused "
                                     "what the backend has not granted yet.",
                     .fix = "Check that the server runs, that this node can reach it, and that its "
                            "certificate is valid.",
                     .page = {"logins"},
                     .details = details});
  }
}

}  // namespace coney::management::findings
