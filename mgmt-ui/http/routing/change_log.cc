#include "mgmt-ui/http/routing/change_log.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>
#include <string_view>

#include "broker/base/log/log.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/topology/definitions/policy_json.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {
namespace {

// One function per command; `existed`: something was replaced.
struct ChangeText {
  bool existed;

  std::string_view put() const { return existed ? "changed" : "created"; }

  std::string operator()(const PutVhost& command) const {
    return fmt::format("{} vhost '{}'", put(), command.name);
  }
  std::string operator()(const DeleteVhost& command) const {
    return fmt::format("deleted vhost '{}'", command.name);
  }

  std::string operator()(const PutUser& command) const {
    return fmt::format("{} user '{}' with the tags [{}]", put(), command.name,
                       fmt::join(command.tags, ", "));
  }
  std::string operator()(const DeleteUser& command) const {
    return fmt::format("deleted user '{}'", command.name);
  }
  std::string operator()(const ChangePassword& command) const {
    return fmt::format("changed the password of user '{}'", command.user);
  }
  std::string operator()(const SetTags& command) const {
    return fmt::format("set the tags of user '{}' to [{}]", command.user,
                       fmt::join(command.tags, ", "));
  }

  std::string operator()(const SetPermissions& command) const {
    const PermissionRecord& record = command.record;
    return fmt::format(
        "granted user '{}' permissions in vhost '{}': configure '{}', write '{}', read '{}'",
        record.user, record.vhost, record.configure, record.write, record.read);
  }
  std::string operator()(const ClearPermissions& command) const {
    return fmt::format("revoked the permissions in vhost '{}' from user '{}'", command.vhost,
                       command.user);
  }
  std::string operator()(const SetTopicPermissions& command) const {
    const TopicPermissionRecord& record = command.record;
    return fmt::format(
        "granted user '{}' topic permissions for exchange '{}' in vhost '{}': write '{}', read "
        "'{}'",
        record.user, record.exchange, record.vhost, record.write, record.read);
  }
  std::string operator()(const ClearTopicPermissions& command) const {
    const std::string exchange =
        command.exchange ? fmt::format("exchange '{}'", *command.exchange) : "every exchange";
    return fmt::format("revoked the topic permissions for {} in vhost '{}' from user '{}'",
                       exchange, command.vhost, command.user);
  }

  static std::string text_of(const Limits& limits) {
    std::string text;
    for (const auto& [name, value] : limits) {
      if (!text.empty()) text += ", ";
      text += value ? fmt::format("{} {}", name, *value) : fmt::format("no {}", name);
    }
    return text.empty() ? "none" : text;
  }
  std::string operator()(const SetVhostLimits& command) const {
    return fmt::format("set limits of vhost '{}': {}", command.vhost, text_of(command.limits));
  }
  std::string operator()(const SetUserLimits& command) const {
    return fmt::format("set limits of user '{}': {}", command.user, text_of(command.limits));
  }

  std::string operator()(const PutPolicy& command) const {
    const PolicyRecord& record = command.record;
    return fmt::format("{} {} '{}' in vhost '{}': {}", put(), kind_of(record.is_operator),
                       record.name, record.vhost, boost::json::serialize(policy_to_json(record)));
  }
  std::string operator()(const DeletePolicy& command) const {
    return fmt::format("deleted {} '{}' in vhost '{}'", kind_of(command.is_operator), command.name,
                       command.vhost);
  }
  static std::string_view kind_of(bool is_operator) {
    return is_operator ? "operator policy" : "policy";
  }

  std::string operator()(const PutParameter& command) const {
    const ParameterRecord& record = command.record;
    return fmt::format("{} parameter '{}' of {} in vhost '{}'", put(), record.name,
                       record.component, record.vhost);
  }
  std::string operator()(const DeleteParameter& command) const {
    return fmt::format("deleted parameter '{}' of {} in vhost '{}'", command.name,
                       command.component, command.vhost);
  }
  std::string operator()(const PutGlobalParameter& command) const {
    return fmt::format("{} global parameter '{}'", put(), command.record.name);
  }
  std::string operator()(const DeleteGlobalParameter& command) const {
    return fmt::format("deleted global parameter '{}'", command.name);
  }

  std::string operator()(const ImportDefinitions& command) const {
    const Definitions& all = *command.definitions;
    return fmt::format(
        "imported definitions: {} vhosts, {} users, {} permissions, {} policies, {} parameters, {} "
        "exchanges, {} queues, {} bindings",
        all.vhosts.size(), all.users.size(), all.permissions.size() + all.topic_permissions.size(),
        all.policies.size(), all.parameters.size() + all.global_parameters.size(),
        all.exchanges.size(), all.queues.size(), all.bindings.size());
  }
};

}  // namespace

std::string who(const Caller& caller, const Peer& peer) {
  return fmt::format("user '{}' from {}", caller.name,
                     peer.address.empty() ? "the local socket" : peer.address.c_str());
}

void log_removal(const Call& call, std::string_view verb, std::string_view queue,
                 std::uint64_t messages) {
  log::info(log::Category::kTopology, "{} has {} {} (messages: {})",
            who(call.caller, call.request.peer), verb, queue, messages);
}

void record_removal(const Call& call, std::string_view action, std::string_view verb,
                    std::uint64_t messages) {
  const std::string &vhost = call.name("vhost"), &name = call.name("name");
  log_removal(call, verb, queue_text(name, vhost), messages);
  call.services.audit({.actor = call.actor(),
                       .kind = "queue",
                       .action = action,
                       .vhost = vhost,
                       .name = name,
                       .messages = messages});
}

std::string change_text(const TopologyCommand& command, bool existed) {
  const auto* change = std::get_if<AdministrationCommand>(&command);
  return change ? std::visit(ChangeText{existed}, *change) : std::string();
}

}  // namespace coney::management
