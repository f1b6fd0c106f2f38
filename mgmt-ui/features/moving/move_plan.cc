#include "mgmt-ui/features/moving/move_plan.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <charconv>

#include "broker/config/known_plugins.h"
#include "broker/topology/definitions/definitions_diff.h"
#include "broker/topology/definitions/definitions_file.h"
#include "broker/topology/definitions/secret_parameters.h"
#include "broker/topology/definitions_import.h"
#include "broker/topology/own_parameters.h"
#include "mgmt-ui/base/body/row.h"
#include "mgmt-ui/features/moving/addresses.h"
#include "mgmt-ui/features/moving/comparison.h"

namespace coney::management::moving_in {
namespace {

namespace json = boost::json;
using findings::Row;
using moving::Way;

constexpr std::pair<std::string_view, std::string_view> kNotes[] = {
    {"configuration", "The configuration files and certificates of RabbitMQ are not copied."},
    {"time_to_live",
     "The time to live of a moved message starts again, and so does its delivery count. BCC keys "
     "do not come along."},
    {"unsupported_plugins", "Coney does not have these plugins."},
    {"closed_listeners", "Coney has these plugins, but they are not enabled on this node."},
    {"login_backends", "Users of these plugins can log in only if Coney has the same settings."},
    {"retained_messages",
     "MQTT's retained messages are not copied, so their publishers have to send them again."},
    {"delayed_messages",
     "Messages in these exchanges come only when they are due. Keep RabbitMQ running for the "
     "longest delay."},
    {"exchange_memory", "These exchanges begin without the messages that they remember."},
    {"stopped_nodes",
     "These nodes of RabbitMQ are down, and their messages come when they are back."},
    {"temporary_queues", "These queues end with their clients, and are not moved."},
    {"consumers",
     "These queues have consumers on RabbitMQ. Their messages come when those have left."},
    {"retries",
     "Messages that will expire into another queue stay on RabbitMQ while it has clients, unless "
     "their queue has consumers on Coney."},
    {"length_limits",
     "While one of these queues is full on Coney, its newer messages wait on RabbitMQ."},
    {"sections",
     "Messages of AMQP 1.0 in these queues arrive as RabbitMQ converts them for AMQP 0-9-1."},
    {"streams",
     "Publishers on Coney wait at these streams until you open them or finish the move. A filter "
     "passes all copied messages that have a filter value."},
    {"streams_without_plugin",
     "The messages of these streams are not copied. Enable rabbitmq_stream on RabbitMQ, and start "
     "the move again."},
    {"existing_streams", "These streams exist on Coney, and can be copied only if they are empty."},
    {"deferred",
     "These shovels and upstreams start on Coney when the move is finished. Delete them on "
     "RabbitMQ before that."},
    {"grants", "The user gets the rights to read and to configure in these vhosts of RabbitMQ."},
    {"permissions", "The user's permissions on RabbitMQ may not cover all queues of these vhosts."},
    {"replaced", "RabbitMQ's definitions replace these on Coney, including passwords."},
    {"conflicts", "These differ on Coney, and stay as they are."},
    {"own_users",
     "RabbitMQ does not have these users, but Coney keeps them until you delete them."},
    {"left_out", "These definitions are left out or have no effect."},
};

std::string label(std::string_view name, std::string_view vhost) {
  return fmt::format("{} ({})", name, vhost);
}

// RabbitMQ 4.3 is 403.
int release_of(const std::string& version) {
  std::uint8_t major = 0, minor = 0;
  const char* const end = version.data() + version.size();
  const char* const dot = std::from_chars(version.data(), end, major).ptr;
  if (dot != end) std::from_chars(dot + 1, end, minor);
  return 100 * major + minor;
}

bool has_length_limit(const QueueRecord& queue, const Row& row) {
  const auto has = [&](const std::string& key) {
    return queue.arguments.find("x-" + key) || row["effective_policy_definition"][key].exists();
  };
  return has("max-length") || has("max-length-bytes");
}

class Planner {
 public:
  Planner(const Remote& remote, const Definitions& own, MovePlan& plan)
      : remote_(remote), own_(own), plan_(plan) {
    for (const Row& row : Row(remote.queues).items())
      listed_[{row["vhost"].text(), row["name"].text()}] = row;
  }

  void run(const Config& config, ImportWarnings warnings) {
    note("configuration");
    note("time_to_live");
    if (has_clients(remote_)) note("retries");
    look_at_nodes(config);
    look_at_exchanges();
    leave_out_temporary_queues();
    add_queues();
    add_grants();
    compare_definitions();
    if (auto fault = try_import(own_, plan_.definitions, warnings))
      plan_.refusal = "the definitions cannot be imported: " + *fault;
    for (const std::string& warning : warnings) note("left_out", warning);
    defer_bridges();
    plan_.definitions.global_parameters.push_back(plan_.order.record());
    if (has_clients(remote_))
      plan_.definitions.global_parameters.push_back(
          {std::string(moving::kClientsParameter), "true"});
  }

 private:
  using Place = std::pair<std::string, std::string>;  // The vhost and the name.

  void note(std::string_view kind, const std::string& subject = "") {
    const auto* known =
        std::ranges::find(kNotes, kind, [](const auto& each) { return each.first; });
    assert(known != std::end(kNotes));
    Note& added = plan_.notes[kind];
    added.text = known->second;
    if (!subject.empty()) added.subjects.insert(subject);
  }

  void look_at_nodes(const Config& config) {
    for (const Row& node : Row(remote_.nodes).items()) {
      if (node["running"].is(false)) note("stopped_nodes", node["name"].text());
      for (const Row& plugin : node["enabled_plugins"].items()) {
        const std::string name = plugin.text();
        if (name.ends_with("_mqtt")) note("retained_messages");
        if (!is_built_in_plugin(name)) {
          note("unsupported_plugins", name);
        } else if (!plugin_runs(name, config)) {
          note("closed_listeners", name);
        } else if (name.starts_with("rabbitmq_auth_")) {
          note("login_backends", name);
        }
      }
    }
  }

  void look_at_exchanges() {
    for (const ExchangeRecord& each : plan_.definitions.exchanges) {
      if (each.type == "x-delayed-message") note("delayed_messages", label(each.name, each.vhost));
      if (each.type == "x-recent-history" || each.type == "x-message-deduplication")
        note("exchange_memory", label(each.name, each.vhost));
    }
  }

  // Here nobody would ever delete them.
  void leave_out_temporary_queues() {
    std::set<Place> places;
    for (const QueueRecord& queue : plan_.definitions.queues) {
      if (queue.auto_delete && listed_[{queue.vhost, queue.name}]["consumers"].number() != 0)
        places.emplace(queue.vhost, queue.name);
    }
    for (const auto& [place, row] : listed_) {
      if (row["exclusive"].is(true)) places.insert(place);
    }
    for (const auto& [vhost, name] : places) note("temporary_queues", label(name, vhost));
    std::erase_if(plan_.definitions.queues, [&](const QueueRecord& each) {
      return places.contains({each.vhost, each.name});
    });
    std::erase_if(plan_.definitions.bindings, [&](const BindingRecord& each) {
      return each.destination_kind == DestinationKind::kQueue &&
             places.contains({each.vhost, each.destination});
    });
  }

  // A look over AMQP 1.0 returns the message. Before RabbitMQ 4.3, that counts towards the delivery
  // limit of a quorum queue, and since then it can delay the message. A look that fails always
  // counts.
  Way way_of(const QueueRecord& queue, const Row& row) {
    if (queue.type == "stream") return Way::kStream;
    const bool delays = queue.arguments.find("x-delayed-retry-type") ||
                        row["effective_policy_definition"]["delayed-retry-type"].exists();
    const auto is_low = [](double limit) { return limit >= 0 && limit < 10; };
    const amqp::Value* limit = queue.arguments.find("x-delivery-limit");
    const bool has_low_limit =
        (limit && is_low(static_cast<double>(limit->as_integer().value_or(-1)))) ||
        is_low(row["effective_policy_definition"]["delivery-limit"].number(-1));
    const bool may_look = !queue.auto_delete && (queue.type != "quorum" ||
                                                 (release_ >= 403 && !delays && !has_low_limit));
    if (release_ >= 400 && may_look) return Way::kWithSections;
    if (release_ >= 400) note("sections", label(queue.name, queue.vhost));
    return queue.auto_delete ? Way::kGet : Way::kConsume;
  }

  void add_queues() {
    auto before = std::exchange(plan_.order.vhosts, {});
    std::set<Place> existing;
    for (const QueueRecord& queue : own_.queues) existing.emplace(queue.vhost, queue.name);
    for (const QueueRecord& queue : plan_.definitions.queues) {
      const Row row = listed_[{queue.vhost, queue.name}];
      const std::string name = label(queue.name, queue.vhost);
      const Way way = way_of(queue, row);
      const bool is_new = !before[queue.vhost].contains(queue.name);
      const auto messages =
          static_cast<std::uint64_t>(std::clamp(row["messages"].number(), 0.0, 0x1p53));
      plan_.order.vhosts[queue.vhost][queue.name] = {
          way, std::max(messages, before[queue.vhost][queue.name].messages_at_start)};
      if (way != Way::kStream && row["consumers"].number() != 0) note("consumers", name);
      if (way != Way::kStream && has_length_limit(queue, row)) note("length_limits", name);
      if (way != Way::kStream) continue;
      if (plan_.order.stream_uris.empty()) note("streams_without_plugin", name);
      if (!is_new) continue;  // It may have been opened.
      note("streams", name);
      if (existing.contains({queue.vhost, queue.name})) note("existing_streams", name);
      plan_.definitions.global_parameters.push_back(
          {copied_stream_parameter(queue.vhost, queue.name), "true"});
    }
  }

  // An administrator need not have permissions anywhere. Users of other backends get none.
  void add_grants() {
    const std::string user = parse_amqp_uri(plan_.order.amqp_uris.front()).value().user;
    if (std::ranges::count(plan_.definitions.users, user, &UserRecord::name) == 0) return;
    std::map<std::string, std::string> readable;
    for (const PermissionRecord& each : plan_.definitions.permissions) {
      if (each.user == user) readable[each.vhost] = each.read;
    }
    for (const auto& [vhost, queues] : plan_.order.vhosts) {
      if (!readable.contains(vhost)) {
        note("grants", vhost);
        plan_.grants.push_back({user, vhost, ".*", "", ".*"});
      } else if (readable[vhost] != ".*") {
        note("permissions", vhost);
      }
    }
  }

  void compare_definitions() {
    for (const Difference& each : diff(own_, plan_.definitions)) {
      if (each.kind == DifferenceKind::kAdd && !each.what.ends_with("parameter") &&
          each.what != "permission")
        plan_.differences.push_back(
            fmt::format("Only RabbitMQ has the {} {}.", each.what,
                        each.vhost.empty() ? each.name : label(each.name, each.vhost)));
      if (each.kind == DifferenceKind::kAdd || each.name == kClusterIdParameter) continue;
      note(each.kind == DifferenceKind::kChange ? "replaced" : "conflicts",
           fmt::format("{} {}", each.what,
                       each.vhost.empty() ? each.name : label(each.name, each.vhost)));
    }
    std::set<std::string_view> users;
    for (const UserRecord& user : plan_.definitions.users) users.insert(user.name);
    for (const UserRecord& user : own_.users) {
      if (users.contains(user.name)) continue;
      note("own_users", user.name);
      plan_.differences.push_back(fmt::format("Only Coney has the user {}.", user.name));
    }
  }

  // They would otherwise run on both brokers.
  void defer_bridges() {
    std::erase_if(plan_.definitions.parameters, [this](const ParameterRecord& each) {
      if (each.component != "shovel" && each.component != "federation-upstream") return false;
      std::erase_if(plan_.order.deferred, [&each](const ParameterRecord& known) {
        return std::tie(known.vhost, known.component, known.name) ==
               std::tie(each.vhost, each.component, each.name);
      });
      plan_.order.deferred.push_back(each);
      note("deferred", label(each.name, each.vhost));
      return true;
    });
  }

  const Remote& remote_;
  const Definitions& own_;
  MovePlan& plan_;
  const int release_ = release_of(Row(remote_.overview)["rabbitmq_version"].text());
  std::map<Place, Row> listed_;
};

}  // namespace

MovePlan plan_move(const Remote& remote, moving::MoveOrder order, const Definitions& own,
                   const Config& config) {
  const GlobalParameterRecord id{
      std::string(kClusterIdParameter),
      json::serialize(json::value(Row(remote.cluster_id)["value"].text()))};
  if (std::ranges::count(own.global_parameters, id) != 0)
    return {"this is the address of Coney itself"};
  auto file = parse_definitions(remote.definitions);
  if (!file)
    return {"RabbitMQ's definitions cannot be read: " + file.error().first().pointer + " " +
            file.error().first().message};
  if (order.amqp_uris.empty())
    order.amqp_uris = listener_uris(remote.overview, "amqp", order.url, order.ca_file);
  if (order.stream_uris.empty())
    order.stream_uris = listener_uris(remote.overview, "stream", order.url, order.ca_file);
  if (order.amqp_uris.empty()) return {"RabbitMQ names no listener for AMQP; give its URI"};
  MovePlan plan{.order = std::move(order), .definitions = std::move(file->definitions)};
  Planner(remote, own, plan).run(config, std::move(file->warnings));
  return plan;
}

json::object MovePlan::summary() const {
  std::uint64_t queues = 0, streams = 0, messages = 0;
  for (const auto& [vhost, moved] : order.vhosts) {
    for (const auto& [name, queue] : moved) {
      ++(queue.way == Way::kStream ? streams : queues);
      messages += queue.messages_at_start;
    }
  }
  json::array rows, addresses;
  for (const auto& [kind, note] : notes) {
    rows.push_back(
        json::object{{"kind", kind},
                     {"text", note.text},
                     {"subjects", json::array(note.subjects.begin(), note.subjects.end())}});
  }
  for (const auto* uris : {&order.amqp_uris, &order.stream_uris}) {
    for (const AmqpUri& uri : moving::uris_of_vhost(*uris, ""))
      addresses.emplace_back(fmt::format("{}:{}{}", uri.host, uri.port, uri.tls ? " (TLS)" : ""));
  }
  return {{"vhosts", definitions.vhosts.size()},
          {"users", definitions.users.size()},
          {"queues", queues},
          {"streams", streams},
          {"messages", messages},
          {"addresses", std::move(addresses)},
          {"notes", std::move(rows)}};
}

}  // namespace coney::management::moving_in
