#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "mgmt-ui/features/findings/finding.h"

namespace coney::management::findings {
namespace {

constexpr double kRecent =
    600'000;  // Milliseconds after which a failure says nothing of the present.

std::string blocked_publishers(std::vector<std::string> names) {
  constexpr std::size_t kNamed = 3;
  const std::size_t all = names.size();
  if (all == 0) return "Any connection that publishes will be blocked.";
  names.resize(std::min(all, kNamed));
  return fmt::format("{} blocked: {}{}.", amount_is(static_cast<double>(all), "publisher"),
                     joined(names, ", "), all > kNamed ? " and others" : "");
}

std::string unroutable_key(const UnroutableView& one, double now) {
  const auto part = [](std::uint64_t amount, const char* what) {
    return amount > 0 ? count(static_cast<double>(amount)) + " " + what : "";
  };
  const auto& client = one.client.user_provided_name;
  return fmt::format(
      "{} from {}: {}, most recently {} ago",
      one.routing_key.empty() ? "Empty routing key" : "Routing key " + one.routing_key,
      client ? *client + " (" + one.user + ")" : one.user + " at " + one.connection,
      joined({part(one.dropped, "dropped"), part(one.returned, "returned")}, ", "),
      duration(now - static_cast<double>(one.last_at)));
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

void check_alarm(const AlarmView& alarm, const std::vector<std::string>& blocked, Findings& found) {
  const bool is_disk = alarm.is_disk();
  const std::string& node = alarm.node;
  const double amount = static_cast<double>(alarm.amount), limit = static_cast<double>(alarm.limit);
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
            blocked_publishers(blocked)}),
       .fix = is_disk ? "Free up disk space, or let consumers drain the queues."
                      : "Let consumers catch up, delete or purge unused queues, or raise "
                        "vm_memory_high_watermark.",
       .page = {"nodes", node}});
}

void check_vhost(const std::string& vhost, const VhostMeter& meter, Findings& found) {
  constexpr double kNear = 0.85;
  const auto add = [&](std::string_view limit, int weight, std::string_view state,
                       std::string reason, std::string fix) {
    found.push_back({"vhost_limit",
                     vhost,
                     std::string(limit),
                     weight,
                     fmt::format("The vhost {} {}", vhost, state),
                     std::move(reason),
                     std::move(fix),
                     {"vhosts", vhost}});
  };
  const auto stored = static_cast<double>(meter.stored());
  if (const auto most = static_cast<double>(meter.quota().stored_bytes);
      most >= 0 && stored >= kNear * most) {
    add(VhostQuota::kStoredBytes, stored >= most ? 700 : 400,
        stored >= most ? "is full, and its publishers are blocked" : "is nearly full",
        fmt::format("It stores {}; the limit is {}.", bytes(stored), bytes(most)),
        "Let consumers drain its queues, shorten the retention of its streams, or raise "
        "max-stored-bytes.");
  }
  if (const auto most = static_cast<double>(meter.quota().publish_rate);
      most > 0 && meter.rate() >= kNear * most) {
    add(VhostQuota::kPublishRate, 300, "is at or near its rate of publishing",
        fmt::format("Its clients publish {}, and are slowed beyond {}.", rate(meter.rate()),
                    rate(most)),
        "Publish less, or raise max-publish-rate.");
  }
}

void check_unroutable(const std::vector<UnroutableView>& rows, double now, Findings& found) {
  std::map<std::pair<std::string, std::string>, std::vector<UnroutableView>> exchanges;
  for (const UnroutableView& one : rows) exchanges[{one.vhost, one.exchange}].push_back(one);
  for (const auto& [exchange, keys] : exchanges) {
    const bool drops =
        std::ranges::any_of(keys, [](const UnroutableView& one) { return one.dropped > 0; });
    Finding& finding = found.emplace_back(of_exchange(exchange.first, exchange.second, drops));
    // Nobody may be meant to listen to a broadcast.
    if (keys.front().broadcast.value_or(false)) finding.weight = 290;
    for (const UnroutableView& one : keys) finding.details.push_back(unroutable_key(one, now));
    constexpr std::size_t kMostKeys = 100;
    finding.details.resize(std::min(keys.size(), kMostKeys));
    std::ranges::sort(finding.details);
  }
}

void check_alert_targets(const std::vector<AlertTargetView>& targets, Findings& found) {
  constexpr std::uint64_t kToleratedFailures = 2;
  for (const AlertTargetView& target : targets) {
    if (target.delivery.failures <= kToleratedFailures && target.state != AlertTargetView::kInvalid)
      continue;
    found.push_back({.kind = "alerts_failing",
                     .name = target.name,
                     .weight = 540,
                     .title = "Alerts do not reach " + target.name,
                     .reason = "The last error was: " + target.delivery.error + ".",
                     .fix = "Correct the target, and send it a test. Waiting alerts are retried.",
                     .page = {"alerts"}});
  }
}

void check_login_backends(const std::vector<LoginBackendView>& backends, double now,
                          Findings& found) {
  std::map<std::string, std::vector<std::string>> failing;
  for (const LoginBackendView& one : backends) {
    if (!one.failing_since || now - static_cast<double>(one.failed_at.value_or(0)) >= kRecent)
      continue;
    failing[one.name].push_back(fmt::format("{}, for {}: {}", one.node,
                                            duration(now - static_cast<double>(*one.failing_since)),
                                            one.last_error.value_or("")));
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
