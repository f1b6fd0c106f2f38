#include <fmt/format.h>

#include "broker/base/pattern/pattern.h"
#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/cli/command/member_change.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/command/stream_actions.h"
#include "mgmt-ui/cli/commands/commands.h"

// Which nodes have a queue.

namespace coney::cli::replicas {

namespace json = boost::json;

namespace {

constexpr Option kTrackingOption[] = {{"tracking", 0, Option::Kind::kFlag}};
constexpr Option kForceOption[] = {{"force", 0, Option::Kind::kFlag}};

Failure no_such_queue(const Context& context) {
  return {ExitCode::kDataError, fmt::format("queue '{}' was not found in virtual host '{}'",
                                            context.argument(0), context.vhost())};
}

// Erlang's name of the module behind another type of queue.
Failure unsupported(std::string_view type, std::string_view word) {
  const std::string_view module = type == "classic"  ? "rabbit_classic_queue"
                                  : type == "stream" ? "rabbit_stream_queue"
                                                     : "rabbit_quorum_queue";
  return error(ExitCode::kUnavailable, fmt::format("{{:{}, :{}}}", word, module));
}

// The node's row of the queue, which has to be of this type. `word` names the error otherwise.
Result<json::object> find_queue(Context& context, std::string_view type,
                                std::string_view word = "unsupported") {
  auto found = context.node.find(api_path({"queues", context.vhost(), context.argument(0)}));
  if (!found) return found.error();
  if (!found->is_object()) return no_such_queue(context);
  json::object& queue = found->get_object();
  const json::value* its = queue.if_contains("type");
  const std::string name = its && its->is_string() ? std::string(its->get_string()) : "classic";
  if (name != type) return unsupported(name, word);
  return std::move(queue);
}

auto members_of(Context& context) {
  return context.node.list(
      api_path({"queues", "quorum", context.vhost(), context.argument(0), "status"}));
}

Outcome quorum_status(Context& context) {
  auto queue = find_queue(context, "quorum");
  if (!queue) return queue.error();
  auto members = members_of(context);
  if (!members) return members.error();
  Table table{
      .columns = {"Node Name", "Raft State", "Membership", "Last Log Index", "Last Written",
                  "Last Applied", "Commit Index", "Snapshot Index", "Term", "Machine Version"},
      .rows = std::move(*members)};
  table.framed = true;
  return table;
}

json::value value_of(const json::object& row, std::string_view name) {
  const json::value* value = row.if_contains(name);
  return value ? *value : json::value();
}

// What comes next is one behind the last.
json::value last_offset(const json::object& stream) {
  const json::value next = value_of(stream, "next_offset");
  if (!next.is_int64() && !next.is_uint64()) return nullptr;
  return next.to_number<std::int64_t>() - 1;
}

bool leads(const json::object& member) {
  return value_of(member, "Raft State") == json::value("leader");
}

// A subscription of the stream protocol has no channel, and reads from the replica on its node.
std::int64_t subscriptions_at(const json::object& stream, const json::object& member) {
  const json::value* consumers = stream.if_contains("consumer_details");
  if (!consumers || !consumers->is_array()) return 0;
  return std::ranges::count_if(consumers->get_array(), [&member](const json::value& each) {
    const json::object& consumer = each.as_object();
    return text_at(consumer, "consumer_tag").starts_with("stream.subid-") &&
           text_at(consumer, "channel_details.name").empty() &&
           text_at(consumer, "channel_details.node") == text_at(member, "Node Name");
  });
}

// The writer serves all consumers that no other replica serves.
json::value readers_of(const json::object& stream, const json::object& member,
                       std::span<const json::object> members) {
  if (!leads(member)) return subscriptions_at(stream, member);
  json::value all = value_of(stream, "consumers");
  if (!all.is_number()) return all;
  auto left = all.to_number<std::int64_t>();
  for (const json::object& other : members) {
    if (!leads(other)) left -= subscriptions_at(stream, other);
  }
  return std::max(left, subscriptions_at(stream, member));
}

// How far a replica is is known when it has all that the writer has.
json::object stream_row(const json::object& stream, const json::object& member,
                        const json::value& last_entry, const json::value& readers) {
  const bool writes = leads(member);
  const bool is_down = value_of(member, "Raft State") == json::value("noproc");
  const bool has_all = writes || (!is_down && value_of(member, "Last Log Index") == last_entry);
  const char* const role = is_down ? "down" : "replica";
  const json::value term = value_of(member, "Term");
  const json::value offset = has_all ? last_offset(stream) : nullptr;
  return {{"role", writes ? "writer" : role},
          {"node", value_of(member, "Node Name")},
          {"epoch", term.is_null() ? json::value(1) : term},
          {"offset", offset},
          {"committed_offset", offset},
          {"committed_chunk_id", nullptr},
          {"first_offset", writes ? value_of(stream, "first_offset") : nullptr},
          {"readers", readers},
          {"segments", writes ? value_of(stream, "segments") : nullptr}};
}

// A node of 0.3.0 has no tracking, and no route for it.
Outcome stream_tracking(Context& context) {
  const auto tracking = find_tracking(context, context.argument(0));
  if (!tracking) return tracking.error();
  Table table{.columns = {"type", "reference", "value"}, .rows = {}, .framed = true};
  if (tracking->is_null()) return table;
  for (const auto& [type, field] : {std::pair("offset", "offsets"), {"sequence", "writers"}}) {
    for (const auto& [name, value] : tracking->at(field).as_object())
      table.rows.push_back({{"type", type}, {"reference", name}, {"value", value}});
  }
  return table;
}

Outcome stream_status(Context& context) {
  auto stream = find_queue(context, "stream");
  if (!stream) return stream.error();
  if (context.arguments.has("tracking")) return stream_tracking(context);
  Table table{.columns = {"role", "node", "epoch", "offset", "committed_offset",
                          "committed_chunk_id", "first_offset", "readers", "segments"},
              .rows = {}};
  table.framed = true;
  auto members = members_of(context);
  if (!members) return members.error();
  json::value last_entry;
  for (const json::object& member : *members) {
    if (leads(member)) last_entry = value_of(member, "Last Log Index");
  }
  for (const json::object& member : *members) {
    table.rows.push_back(
        stream_row(*stream, member, last_entry, readers_of(*stream, member, *members)));
  }
  return table;
}

// ---- changes ----

std::string path_of(const Context& context, std::string_view last) {
  return api_path({"queues", "quorum", context.vhost(), context.argument(0), "replicas", last});
}

Outcome add_member(Context& context) {
  MemberChange change(context, MemberChange::Kind::kAdd, context.argument(1));
  auto done =
      context.node.post(path_of(context, "add"), json::object{{"node", context.argument(1)}});
  if (!done) return done.error();
  if (auto failure = change.await({context.vhost(), context.argument(0)})) return *failure;
  return Done{};
}

Outcome delete_member(Context& context) {
  MemberChange change(context, MemberChange::Kind::kRemove, context.argument(1));
  auto done = context.node.remove(path_of(context, "delete") +
                                  "?node=" + management::percent_encode(context.argument(1)) +
                                  (context.arguments.has("force") ? "&force=true" : ""));
  if (!done) return done.error();
  if (!*done) return no_such_queue(context);
  if (context.arguments.has("force")) return Done{};
  if (auto failure = change.await({context.vhost(), context.argument(0)})) return *failure;
  return Done{};
}

auto move_leader_to(Context& context, const std::string& node) {
  return context.node.post(
      api_path({"coney", "queues", context.vhost(), context.argument(0), "leader"}),
      json::object{{"node", node}});
}

Outcome transfer_leadership(Context& context) {
  auto done = move_leader_to(context, context.argument(1));
  if (!done) return done.error();
  return Done{};
}

// As in RabbitMQ, the preferred node is a wish, and the output is the node that leads.
Outcome restart_stream(Context& context) {
  const auto stream = find_queue(context, "stream", "not_supported_for_type");
  if (!stream) return stream.error();
  std::string leader = text_at(*stream, "node");
  const std::string wanted = context.arguments.text_or("preferred-leader-node", leader);
  if (wanted != leader && move_leader_to(context, wanted)) leader = wanted;
  if (wanted != leader)
    context.progress << "Warning: node " << wanted << " cannot become the leader now.\n";
  const auto done = restart_subscriptions(context, context.vhost(), context.argument(0));
  if (!done) return done.error();
  return Message{leader};
}

// Only one policy applies to a stream, so the new one repeats the settings of the present one.
Result<json::object> retention_policy(Context& context, const json::object& stream,
                                      const std::string& name) {
  json::object policy{{"definition", json::object()}, {"priority", 0}};
  if (const std::string present = text_at(stream, "policy"); !present.empty()) {
    const auto found = context.node.get(api_path({"policies", context.vhost(), present}));
    if (!found) return found.error();
    policy["definition"] = found->at("definition");
    policy["priority"] =
        found->at("priority").to_number<std::int64_t>() + (present != name ? 1 : 0);
  }
  policy["definition"].as_object()["max-age"] = context.argument(1);
  policy["pattern"] = "^" + quoted_for_pattern(context.argument(0)) + "$";
  policy["apply-to"] = "streams";
  return policy;
}

Outcome set_stream_retention_policy(Context& context) {
  const auto stream = find_queue(context, "stream");
  if (!stream) return stream.error();
  const std::string name = "retention-" + context.argument(0);
  const auto policy = retention_policy(context, *stream, name);
  if (!policy) return policy.error();
  const auto set = context.node.put(api_path({"policies", context.vhost(), name}), *policy);
  if (!set) return set.error();
  if (const std::string own = text_at(*stream, "arguments.x-max-age"); !own.empty())
    context.progress << "Warning: the stream has x-max-age " << own
                     << "; the shorter age applies.\n";
  return Done{};
}

std::string path_of_node(const Context& context, std::string_view last) {
  return api_path({"queues", "quorum", "replicas", "on", context.argument(0), last});
}

Outcome grow(Context& context) {
  MemberChange change(context, MemberChange::Kind::kAdd, context.argument(0));
  auto done = context.node.post(
      path_of_node(context, "grow"),
      json::object{{"strategy", context.argument(1)},
                   {"vhost_pattern", context.arguments.text_or("vhost-pattern", ".*")},
                   {"queue_pattern", context.arguments.text_or("queue-pattern", ".*")}});
  if (!done) return done.error();
  const auto vhosts = Pattern::compile(context.arguments.text_or("vhost-pattern", ".*"));
  const auto queues = Pattern::compile(context.arguments.text_or("queue-pattern", ".*"));
  const auto matches = [&](const QueueName& queue) {
    return vhosts && queues && vhosts->matches(queue.first) && queues->matches(queue.second);
  };
  if (auto failure = change.await_all(*done, matches)) return *failure;
  Table table{.columns = {"vhost", "name", "result"}, .rows = {}};
  for (const json::value& row : done->is_array() ? done->get_array() : json::array()) {
    table.rows.push_back(row.as_object());
  }
  return table;
}

Outcome shrink(Context& context) {
  MemberChange change(context, MemberChange::Kind::kRemove, context.argument(0));
  const bool force = context.arguments.has("force");
  const auto done =
      context.node.remove_all(path_of_node(context, "shrink") + (force ? "?force=true" : ""));
  if (!done) return done.error();
  if (done->is_null()) {
    context.progress << "Node " << context.argument(0) << " is not a member of a cluster here.\n";
    return Done{};
  }
  if (auto failure = change.await_all(*done, [force](const QueueName&) { return !force; }))
    return *failure;
  return Done{};
}

Outcome rebalance(Context& context) {
  const auto pattern = [&context](std::string_view option) {
    return management::percent_encode(context.arguments.text_or(option, ".*"));
  };
  const std::string type = context.count() == 0 ? "all" : context.argument(0);
  auto done = context.node.post(
      fmt::format("/api/rebalance/queues?type={}&vhost_pattern={}&queue_pattern={}",
                  management::percent_encode(type), pattern("vhost-pattern"),
                  pattern("queue-pattern")),
      json::object());
  if (!done) return done.error();
  return Done{};
}

std::string announce_add(const Context& context) {
  return fmt::format("Adding a replica for queue {} on node {}...", context.argument(0),
                     context.argument(1));
}
std::string announce_delete(const Context& context) {
  return fmt::format("Removing a replica of queue {} on node {}...", context.argument(0),
                     context.argument(1));
}
std::string announce_transfer(const Context& context) {
  return fmt::format("Transferring leadership of queue {} to node {}...", context.argument(0),
                     context.argument(1));
}
std::string announce_grow(const Context& context) {
  return fmt::format("Growing {} quorum queues on {}...", context.argument(1), context.argument(0));
}
std::string announce_shrink(const Context& context) {
  return fmt::format("Shrinking quorum queues on {}...", context.argument(0));
}
std::string announce_rebalance(const Context& context) {
  return fmt::format("Rebalancing {} queues...", context.argument(0));
}

std::string announce_quorum(const Context& context) {
  return fmt::format("Status of queue {} on node {} ...", context.argument(0), node_name(context));
}
std::string announce_stream(const Context& context) {
  return fmt::format("Status of stream {} on node {} ...", context.argument(0), node_name(context));
}

std::string announce_restart(const Context& context) {
  return fmt::format("Restarting stream {}...", context.argument(0));
}
std::string announce_retention(const Context& context) {
  return fmt::format("Setting retention policy of stream queue {} to {} ...", context.argument(0),
                     context.argument(1));
}

constexpr Option kRestartOptions[] = {{"preferred-leader-node"}};
constexpr Option kPatterns[] = {{"vhost-pattern", 0, Option::Kind::kText},
                                {"queue-pattern", 0, Option::Kind::kText}};

constexpr Command kCommands[] = {
    {.name = "add_member",
     .usage = "[--vhost <vhost>] <queue> <node>",
     .help = "Adds a replica of a queue on a node",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = add_member,
     .announce = announce_add},
    {.name = "add_replica",
     .usage = "[--vhost <vhost>] <stream> <node>",
     .help = "Adds a replica of a stream on a node, like add_member",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = add_member,
     .announce = announce_add},
    {.name = "delete_member",
     .usage = "[--vhost <vhost>] [--force] <queue> <node>",
     .help = "Removes a queue's replica from a node",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = delete_member,
     .announce = announce_delete,
     .options = kForceOption},
    {.name = "delete_replica",
     .usage = "[--vhost <vhost>] [--force] <queue> <node>",
     .help = "Removes a stream's replica from a node, like delete_member",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = delete_member,
     .announce = announce_delete,
     .options = kForceOption},
    {.name = "grow",
     .usage = "<node> <all | even> [--vhost-pattern <pattern>] [--queue-pattern <pattern>]",
     .help =
         "Adds a replica on a node for all queues, or for those with an even number of replicas",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = grow,
     .announce = announce_grow,
     .options = kPatterns},
    {.name = "post_upgrade",
     .help = "Spreads queue leaders evenly across the nodes after an upgrade",
     .run = rebalance},
    {.name = "quorum_status",
     .usage = "[--vhost <vhost>] <queue>",
     .help = "Shows the replicas of a quorum queue",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = quorum_status,
     .announce = announce_quorum},
    {.name = "rebalance",
     .usage = "< all | classic | quorum | stream > [--vhost-pattern <pattern>] [--queue-pattern "
              "<pattern>]",
     .help = "Spreads queue leaders evenly across the nodes",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = rebalance,
     .announce = announce_rebalance,
     .options = kPatterns},
    {.name = "restart_stream",
     .usage = "[--vhost <vhost>] <stream> [--preferred-leader-node <node>]",
     .help = "Has the consumers of the stream protocol subscribe again, and can move the leader",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = restart_stream,
     .announce = announce_restart,
     .options = kRestartOptions},
    {.name = "set_stream_retention_policy",
     .usage = "[--vhost <vhost>] <stream> <max-age>",
     .help = "Sets the maximum age of a stream's messages, by a policy for that stream",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = set_stream_retention_policy,
     .announce = announce_retention},
    {.name = "shrink",
     .usage = "[--force] <node>",
     .help = "Removes the replicas of all queues from a node",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = shrink,
     .announce = announce_shrink,
     .options = kForceOption},
    {.name = "stream_status",
     .usage = "[--vhost <vhost>] [--tracking] <stream>",
     .help = "Shows the replicas and offsets of a stream",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = stream_status,
     .announce = announce_stream,
     .options = kTrackingOption},
    {.name = "transfer_leadership",
     .usage = "[--vhost <vhost>] <queue> <node>",
     .help = "Transfers the leadership of a queue to another node",
     .min_arguments = 2,
     .max_arguments = 2,
     .run = transfer_leadership,
     .announce = announce_transfer},
};

}  // namespace

}  // namespace coney::cli::replicas

std::span<const coney::cli::Command> coney::cli::replica_commands() {
  return replicas::kCommands;
}
