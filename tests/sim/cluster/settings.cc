#include "tests/sim/cluster/settings.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <vector>

#include "broker/model/arguments/delivery_rules.h"
#include "broker/model/arguments/queue_argument_table.h"
#include "broker/model/policy/policy_key.h"
#include "tests/sim/cluster/trace.h"

namespace coney::sim::cluster {
namespace {

using amqp::Value;
using Values = std::vector<Value>;

Values numbers(std::initializer_list<std::int64_t> list) {
  Values values;
  for (const std::int64_t number : list) values.push_back(Value::int64(number));
  return values;
}

Values words(std::initializer_list<std::string_view> list) {
  Values values;
  for (const std::string_view word : list) values.push_back(Value::text(word));
  return values;
}

// No time and no small multiple of one is near a whole second, at which the comparison with a
// single node takes its steps. A key without values is set elsewhere.
const Values& values_of(std::string_view key) {
  static const std::map<std::string_view, Values> table = {
      {"alternate-exchange", words({"nowhere"})},
      {"consumer-disconnected-timeout", numbers({1310})},
      {"consumer-timeout", numbers({600'000})},
      {"dead-letter-exchange", words({"dead."})},
      {"dead-letter-routing-key", words({"dead"})},
      {"dead-letter-strategy",
       words({"at-least-once", "at-least-once", "at-least-once", "at-most-once"})},
      {"delayed-retry-max", numbers({520, 1310})},
      {"delayed-retry-min", numbers({130, 1130})},
      {"delayed-retry-multiplier", numbers({1, 2})},
      {"delayed-retry-type", words({"all", "failed", "returned"})},
      {"delivery-limit", numbers({-1, 0, 2})},
      {"delivery-rate", words({"12000/m", "2000/s"})},
      {"delivery-time-header", words({"x-due"})},
      {"expires", numbers({2390, 9410})},
      {"federation-upstream", words({"nowhere"})},
      {"federation-upstream-pattern", {}},  // It excludes the key above.
      {"federation-upstream-set", {}},
      {"group-by", words({"header:x-group", "header:x-group", "header:x-half"})},
      {"group-max-unacked", numbers({1, 3, -1})},
      {"ha-mode", {}},
      {"ha-params", {}},
      {"ha-promote-on-failure", {}},
      {"ha-promote-on-shutdown", {}},
      {"ha-sync-batch-size", {}},
      {"ha-sync-mode", {}},
      {"initial-cluster-size", numbers({1, 3, 5})},
      {"max-age", words({"5s", "1Y"})},
      {"max-in-memory-bytes", numbers({1000})},
      {"max-in-memory-length", numbers({10})},
      {"max-length", numbers({0, 3, 200})},
      {"max-length-bytes", numbers({100, 100'000})},
      {"max-priority", numbers({1, 3})},
      {"message-ttl", numbers({0, 130, 2390})},
      {"overflow", words({"drop-head", "reject-publish", "reject-publish-dlx"})},
      {"member-placement-tag", words({"zone", "rack"})},
      {"queue-leader-locator", words({"client-local", "balanced"})},
      {"queue-master-locator", words({"min-masters", "random"})},
      {"queue-mode", words({"lazy", "default"})},
      {"queue-type", {}},
      {"queue-version", numbers({1, 2})},
      {"quorum-initial-group-size", numbers({1, 3, 5})},
      {"single-active-consumer", {Value::boolean(true)}},
      {"stream-filter-size-bytes", numbers({32})},
      {"stream-initial-offset", {}},
      {"stream-max-segment-size-bytes", numbers({16384})},
      {"target-group-size", numbers({3})},
  };
  const auto found = table.find(key);
  if (found != table.end()) return found->second;
  os::scheduler().stop(fmt::format("tests/sim/cluster/settings.cc has no values for {}", key));
}

// Keys that only work together would hardly ever meet by chance.
void complete(Dice& dice, amqp::Table& table, const std::string& prefix, const std::string& name) {
  if (table.find(prefix + "dead-letter-strategy")) {
    table.set(prefix + "overflow", Value::text("reject-publish"));
    if (!dice.one_in(3)) table.set(prefix + "message-ttl", pick(dice, values_of("message-ttl")));
  }
  if (table.find(prefix + "max-length") && !table.find(prefix + "overflow") && dice.one_in(2)) {
    table.set(prefix + "overflow", Value::text("reject-publish"));
  }
  const auto is_about_dead_letters = [&](const amqp::Table::Entry& entry) {
    return entry.first.starts_with(prefix + "dead-letter");
  };
  if (std::ranges::any_of(table, is_about_dead_letters)) {
    table.set(prefix + "dead-letter-exchange", Value::text("dead." + name));
  }
  if (!table.find(prefix + "group-by")) table.erase(prefix + "group-max-unacked");
  const bool backs_off = table.find(prefix + "delayed-retry-multiplier");
  if (backs_off)
    table.set(prefix + "delayed-retry-max", pick(dice, values_of("delayed-retry-max")));
  if (backs_off || table.find(prefix + "delayed-retry-type")) {
    table.set(prefix + "delayed-retry-min", pick(dice, values_of("delayed-retry-min")));
  }
}

void draw_key(Dice& dice, amqp::Table& table, QueueType type, std::string_view key, Odds odds) {
  const std::string_view name = key.starts_with("x-") ? key.substr(2) : key;
  const Values& values = values_of(name);
  unsigned percent = name == odds.common_key ? 80 : odds.percent;
  if (find_rule_key({{std::string(name), Value()}}, "", type == QueueType::kClassic)) {
    if (odds.rule_percent == 0) return;
    percent = odds.rule_percent / (name == "group-by" ? 1 : name.starts_with("delayed") ? 6 : 2);
  }
  if (!values.empty() && dice.percent(percent)) table.set(key, pick(dice, values));
}

std::string value_to_json(const Value& value) {
  if (const std::string* text = value.as_string()) return '"' + *text + '"';
  if (const auto truth = value.as_bool()) return *truth ? "true" : "false";
  if (const auto number = value.as_integer()) return std::to_string(*number);
  std::vector<std::string> items;
  for (const Value& item : *value.as_array()) items.push_back(value_to_json(item));
  return fmt::format("[{}]", fmt::join(items, ","));
}

}  // namespace

const Value* Settings::find(const std::string& key) const {
  const Value* argument = arguments.find("x-" + key);
  return argument ? argument : policy.find(key);
}

bool Settings::says(const std::string& key, std::string_view word) const {
  return has(key) && *find(key)->as_string() == word;
}

std::optional<std::int64_t> Settings::number(const std::string& key) const {
  return has(key) ? find(key)->as_integer() : std::nullopt;
}

std::size_t Settings::replicas(std::size_t nodes) const {
  if (!is_replicated()) return 1;
  if (says("ha-mode", "all")) return nodes;
  if (says("ha-mode", "nodes")) return find("ha-params")->as_array()->size();
  const std::string key = type == QueueType::kQuorum   ? "quorum-initial-group-size"
                          : type == QueueType::kStream ? "initial-cluster-size"
                                                       : "ha-params";
  return std::min(nodes, static_cast<std::size_t>(number(key).value_or(3)));
}

std::optional<std::int64_t> Settings::limit(const std::string& key) const {
  std::int64_t least = kOutOfReach;
  for (const Value* value : {find(key), policy.find(key)}) {
    const std::int64_t number = value ? value->as_integer().value_or(-1) : -1;
    if (number >= 0) least = std::min(least, number);
  }
  return least == kOutOfReach ? std::nullopt : std::optional(least);
}

bool Settings::keeps_dead_letters() const {
  return says("dead-letter-strategy", "at-least-once") && says("overflow", "reject-publish");
}

std::string_view draw_common_key(Dice& dice) {
  return pick(dice,
              {"", "", "", "dead-letter-strategy", "dead-letter-strategy", "dead-letter-strategy",
               "message-ttl", "max-length", "delayed-retry-type", "single-active-consumer"});
}

amqp::Table draw_arguments(Dice& dice, QueueType type, const std::string& name, Odds odds) {
  amqp::Table table{{"x-queue-type", Value::text(queue_type_name(type))}};
  for (const QueueArgumentRow& row : queue_argument_rows()) {
    if (row.known_to(type)) draw_key(dice, table, type, row.key, odds);
  }
  if (type != QueueType::kStream && dice.percent(odds.percent)) {
    table.set("x-message-deduplication", Value::boolean(true));
    table.set("x-cache-size", Value::int64(pick(dice, {2, 1000})));
    if (dice.one_in(3)) table.set("x-cache-ttl", Value::int64(2390));
  }
  complete(dice, table, "x-", name);
  return table;
}

amqp::Table draw_policy(Dice& dice, QueueType type, const std::string& name, Odds odds) {
  amqp::Table table;
  for (const PolicyKey& key : policy_keys()) {
    if (key.supported_by(type)) draw_key(dice, table, type, key.name, odds);
  }
  complete(dice, table, "", name);
  return table;
}

void draw_distant_limits(Dice& dice, Settings& settings) {
  for (const std::string key : {"max-length-bytes", "max-length", "message-ttl", "expires"}) {
    const bool is_known = settings.type != QueueType::kStream || key == "max-length-bytes";
    if (is_known && !settings.has(key) && dice.one_in(2))
      settings.arguments.set("x-" + key, Value::int64(kOutOfReach));
  }
}

void draw_mirroring(Dice& dice, std::size_t nodes, amqp::Table& policy) {
  const std::string_view mode = pick(dice, {"all", "all", "exactly", "nodes"});
  policy.set("ha-mode", Value::text(mode));
  const std::size_t count = pick(dice, {1U, 3U, 3U, 3U});
  if (mode == "exactly") policy.set("ha-params", Value::int64(static_cast<std::int64_t>(count)));
  if (mode == "nodes") {
    amqp::Array names;
    for (std::size_t n = 0, first = dice.below(nodes); n != std::min(nodes, count); ++n) {
      names.push_back(Value::text(fmt::format("rabbit@node{}", (first + n) % nodes + 1)));
    }
    policy.set("ha-params", Value::array(std::move(names)));
  }
  if (!dice.one_in(3)) return;
  policy.set("ha-sync-mode", Value::text(pick(dice, {"automatic", "manual"})));
  policy.set("ha-sync-batch-size", Value::int64(10));
  policy.set("ha-promote-on-failure", Value::text(pick(dice, {"always", "when-synced"})));
  policy.set("ha-promote-on-shutdown", Value::text(pick(dice, {"always", "when-synced"})));
}

std::string to_json(const amqp::Table& table) {
  std::vector<std::string> entries;
  for (const auto& [key, value] : table) {
    entries.push_back(fmt::format("\"{}\":{}", key, value_to_json(value)));
  }
  return fmt::format("{{{}}}", fmt::join(entries, ","));
}

}  // namespace coney::sim::cluster
