#include "broker/topology/execute_administration.h"

#include <algorithm>
#include <boost/json.hpp>
#include <initializer_list>

#include "broker/base/pattern/pattern.h"
#include "broker/model/arguments/erlang_term.h"
#include "broker/model/arguments/queue_type.h"
#include "broker/model/policy/policy_check.h"
#include "broker/topology/definitions/secret_parameters.h"
#include "broker/topology/definitions_import.h"
#include "broker/topology/object_limits.h"
#include "broker/topology/parameter_component.h"
#include "broker/topology/version_checks.h"
#include "broker/topology/vhost_quota.h"

namespace coney {
namespace {

namespace json = boost::json;
using Kind = Refusal::Kind;

constexpr std::size_t kMaxName = 255;  // a short string of AMQP
constexpr std::string_view kVhostLimits = "vhost-limits";

TopologyAnswer refused(Kind kind, std::string text, std::string subject = {}) {
  return {.refused = Refusal{kind, std::move(text), std::move(subject)}};
}

TopologyAnswer done(bool existed = false) {
  return {.existed = existed};
}

TopologyAnswer unknown_vhost(const std::string& name) {
  return refused(Kind::kNoVhost, "vhost '" + name + "' does not exist", name);
}

TopologyAnswer unknown_user(const std::string& name) {
  return refused(Kind::kNoUser, "user '" + name + "' does not exist", name);
}

TopologyAnswer unknown_name(const std::string& name) {
  return refused(Kind::kNotFound, "'" + name + "' does not exist", name);
}

std::optional<TopologyAnswer> check_name(const std::string& name) {
  if (name.size() <= kMaxName) return std::nullopt;
  return refused(Kind::kInvalid, "the name is longer than 255 bytes", name);
}

// Each has to be a regular expression once the variables of topic permissions are replaced.
std::optional<TopologyAnswer> check_patterns(std::initializer_list<const std::string*> patterns,
                                             const TopicVariables& variables) {
  for (const std::string* pattern : patterns) {
    auto compiled = Pattern::compile(expand_topic_pattern(*pattern, variables));
    if (compiled) continue;
    TopologyAnswer answer = refused(Kind::kInvalidPattern, compiled.error().message, *pattern);
    answer.refused->position = compiled.error().position;
    return answer;
  }
  return std::nullopt;
}

using LimitField = std::optional<std::int64_t>;
struct LimitTarget {
  std::string_view name;
  LimitField* field;
};

// The first name that is none, in the text that RabbitMQ has for it.
std::optional<std::string> set_limits(const Limits& limits, bool only_these,
                                      std::initializer_list<LimitTarget> targets,
                                      std::string_view place) {
  if (only_these) {
    for (const LimitTarget& target : targets) target.field->reset();
  }
  for (const auto& [name, value] : limits) {
    auto target = std::ranges::find(targets, name, &LimitTarget::name);
    if (target == targets.end()) {
      return "Unrecognised terms [{" + erlang_binary(name) + "," +
             (value ? std::to_string(*value) : "null") + "}] in " + std::string(place);
    }
    *target->field = value;
  }
  return std::nullopt;
}

class Administration {
 public:
  explicit Administration(TopologyState& state) : state_(state), catalog_(state.catalog()) {}

  TopologyAnswer operator()(const PutVhost& command) {
    if (auto fault = check_name(command.name)) return *fault;
    const std::string type = command.default_queue_type.value_or("");
    if (!type.empty() && type != "undefined" && !parse_queue_type(type)) {
      return refused(Kind::kInvalid, type + " is not a valid queue type", type);
    }
    if (!command.creator.empty() && !catalog_.find_user(command.creator)) {
      return unknown_user(command.creator);
    }
    const Vhost* before = catalog_.find_vhost(command.name);
    VhostRecord record = before ? *before->record : VhostRecord{.name = command.name};
    if (command.description) record.description = *command.description;
    if (command.tags) record.tags = *command.tags;
    if (command.default_queue_type) record.default_queue_type = type == "undefined" ? "" : type;
    record.protected_from_deletion =
        command.protected_from_deletion.value_or(record.protected_from_deletion);
    if (auto fault = check_room(catalog_, state_.object_limits(), record))
      return refused(Kind::kInvalid, *fault, command.name);
    put_vhost(state_, record);
    if (!before && !command.creator.empty()) {
      state_.apply(
          PermissionPut{share(PermissionRecord{command.creator, command.name, ".*", ".*", ".*"})});
    }
    return done(before != nullptr);
  }

  TopologyAnswer operator()(const DeleteVhost& command) {
    const Vhost* vhost = catalog_.find_vhost(command.name);
    if (!vhost) return unknown_vhost(command.name);
    if (vhost->record->protected_from_deletion) {
      return refused(Kind::kProtected,
                     "Refusing to delete virtual host '" + command.name +
                         "' because it is protected from deletion",
                     command.name);
    }
    for (const auto& [key, parameter] : *vhost->parameters) forget_progress(*parameter);
    state_.apply(VhostRemoved{command.name});
    return done(true);
  }

  TopologyAnswer operator()(const PutUser& command) {
    if (auto fault = check_name(command.name)) return *fault;
    const User* before = catalog_.find_user(command.name);
    UserRecord record = before ? *before->record : UserRecord{.name = command.name};
    record.password_hash = command.password_hash;
    record.hashing = command.hashing;
    record.tags = command.tags;
    const auto first = before ? std::vector<PermissionRecord>() : command.first_permissions;
    for (const PermissionRecord& one : first) {
      if (!catalog_.find_vhost(one.vhost)) return unknown_vhost(one.vhost);
      if (auto fault = check_patterns({&one.configure, &one.write, &one.read}, {})) return *fault;
    }
    state_.apply(UserPut{share(std::move(record))});
    for (const PermissionRecord& one : first) state_.apply(PermissionPut{share(one)});
    return done(before != nullptr);
  }

  TopologyAnswer operator()(const DeleteUser& command) {
    if (!catalog_.find_user(command.name)) return unknown_user(command.name);
    state_.apply(UserRemoved{command.name});
    return done(true);
  }

  TopologyAnswer operator()(const ChangePassword& command) {
    return change_user(command.user, [&](UserRecord& record) {
      record.password_hash = command.password_hash;
      record.hashing = command.hashing;
    });
  }

  TopologyAnswer operator()(const SetTags& command) {
    return change_user(command.user, [&](UserRecord& record) { record.tags = command.tags; });
  }

  TopologyAnswer operator()(const SetPermissions& command) {
    const PermissionRecord& record = command.record;
    if (!catalog_.find_vhost(record.vhost)) return unknown_vhost(record.vhost);
    if (!catalog_.find_user(record.user)) return unknown_user(record.user);
    if (auto fault = check_patterns({&record.configure, &record.write, &record.read}, {})) {
      return *fault;
    }
    const bool existed = catalog_.find_permission(record.user, record.vhost) != nullptr;
    state_.apply(PermissionPut{share(record)});
    return done(existed);
  }

  TopologyAnswer operator()(const ClearPermissions& command) {
    if (!catalog_.find_vhost(command.vhost)) return unknown_vhost(command.vhost);
    if (!catalog_.find_user(command.user)) return unknown_user(command.user);
    if (!catalog_.find_permission(command.user, command.vhost)) return unknown_name(command.user);
    state_.apply(PermissionRemoved{command.user, command.vhost});
    return done(true);
  }

  TopologyAnswer operator()(const SetTopicPermissions& command) {
    const TopicPermissionRecord& record = command.record;
    const Vhost* vhost = catalog_.find_vhost(record.vhost);
    if (!vhost) return unknown_vhost(record.vhost);
    if (!catalog_.find_user(record.user)) return unknown_user(record.user);
    if (!vhost->find_exchange(record.exchange)) {
      return refused(Kind::kNoExchange, "exchange '" + record.exchange + "' does not exist",
                     record.exchange);
    }
    const TopicVariables variables{record.user, record.vhost, std::nullopt};
    if (auto fault = check_patterns({&record.write, &record.read}, variables)) return *fault;
    auto before = catalog_.find_topic_permission(record.user, record.vhost, record.exchange);
    state_.apply(TopicPermissionPut{share(record)});
    return done(before != nullptr);
  }

  TopologyAnswer operator()(const ClearTopicPermissions& command) {
    if (!catalog_.find_vhost(command.vhost)) return unknown_vhost(command.vhost);
    const User* user = catalog_.find_user(command.user);
    if (!user) return unknown_user(command.user);
    std::vector<std::string> exchanges;
    if (const auto* in_vhost = user->topic_permissions.find(command.vhost)) {
      for (const auto& [exchange, permission] : *in_vhost) {
        if (!command.exchange || *command.exchange == exchange) exchanges.push_back(exchange);
      }
    }
    if (exchanges.empty()) return unknown_name(command.user);
    for (std::string& exchange : exchanges) {
      state_.apply(TopicPermissionRemoved{command.user, command.vhost, std::move(exchange)});
    }
    return done(true);
  }

  TopologyAnswer operator()(const SetVhostLimits& command) {
    const Vhost* vhost = catalog_.find_vhost(command.vhost);
    if (!vhost) return unknown_vhost(command.vhost);
    VhostRecord record = *vhost->record;
    // A tool that replaces RabbitMQ's limits does not know of the quota.
    Limits limits = command.limits;
    Limits quota = command.only_these && limits.empty() ? Limits() : quota_limits_of(*vhost);
    split_off_quota(limits, quota);
    if (const std::string fault = check_quota(quota); !fault.empty())
      return refused(Kind::kInvalid, validation_failed(fault));
    auto fault = set_limits(
        limits, command.only_these,
        {{"max-connections", &record.max_connections}, {"max-queues", &record.max_queues}},
        "limits");
    if (fault) return refused(Kind::kInvalid, validation_failed(*fault + "\n"));
    put_quota(state_, command.vhost, quota);
    mark_limits_as_emptied(state_, command.vhost,
                           !command.only_these && quota.empty() && !has_limits(record));
    state_.apply(VhostPut{share(std::move(record))});
    return done(true);
  }

  TopologyAnswer operator()(const SetUserLimits& command) {
    const User* user = catalog_.find_user(command.user);
    if (!user) return unknown_user(command.user);
    UserRecord record = *user->record;
    auto fault = set_limits(
        command.limits, command.only_these,
        {{"max-connections", &record.max_connections}, {"max-channels", &record.max_channels}},
        "user-limits");
    if (fault) return refused(Kind::kInvalid, std::move(*fault));
    state_.apply(UserPut{share(std::move(record))});
    return done(true);
  }

  TopologyAnswer operator()(const PutPolicy& command) {
    const PolicyRecord& record = command.record;
    const Vhost* vhost = catalog_.find_vhost(record.vhost);
    if (!vhost) return unknown_vhost(record.vhost);
    if (auto fault = check_name(record.name)) return *fault;
    if (auto fault = check_policy(record)) return refused(Kind::kInvalid, std::move(*fault));
    if (auto fault = check_versions(state_.node_states().versions(), record))
      return refused(Kind::kInvalid, std::move(*fault));
    const bool existed = vhost->policies->list(record.is_operator).find(record.name) != nullptr;
    state_.apply(PolicyPut{share(record)});
    return done(existed);
  }

  TopologyAnswer operator()(const DeletePolicy& command) {
    const Vhost* vhost = catalog_.find_vhost(command.vhost);
    if (!vhost) return unknown_vhost(command.vhost);
    if (!vhost->policies->list(command.is_operator).find(command.name)) {
      return unknown_name(command.name);
    }
    state_.apply(PolicyRemoved{command.vhost, command.is_operator, command.name});
    return done(true);
  }

  TopologyAnswer operator()(const PutParameter& command) {
    const ParameterRecord& record = command.record;
    const Vhost* vhost = catalog_.find_vhost(record.vhost);
    if (!vhost) return unknown_vhost(record.vhost);
    if (auto fault = check_parameter(record)) {
      return refused(Kind::kInvalid, validation_failed(*fault));
    }
    if (record.component == kVhostLimits) return put_limits(record);
    const bool existed = vhost->parameters->contains({record.component, record.name});
    state_.apply(ParameterPut{share(record)});
    return done(existed);
  }

  TopologyAnswer operator()(const DeleteParameter& command) {
    const Vhost* vhost = catalog_.find_vhost(command.vhost);
    if (!vhost) return unknown_vhost(command.vhost);
    if (command.component == kVhostLimits &&
        (has_limits(*vhost->record) || !quota_limits_of(*vhost).empty())) {
      return (*this)(SetVhostLimits{command.vhost, {}, true});
    }
    if (!vhost->parameters->contains({command.component, command.name})) {
      return unknown_name(command.name);
    }
    forget_progress(*vhost->parameters->at({command.component, command.name}));
    state_.apply(ParameterRemoved{command.vhost, command.component, command.name});
    return done(true);
  }

  TopologyAnswer operator()(const PutGlobalParameter& command) {
    boost::system::error_code code;
    json::parse(command.record.value, code);
    if (code) return refused(Kind::kInvalid, "the value is not JSON: " + code.message());
    const bool existed = catalog_.global_parameters().contains(command.record.name);
    if (!existed && is_progress_parameter(command.record.name) && !has_shovel(command.record.name))
      return unknown_name(command.record.name);
    state_.apply(GlobalParameterPut{share(command.record)});
    return done(existed);
  }

  TopologyAnswer operator()(const DeleteGlobalParameter& command) {
    if (!catalog_.global_parameters().contains(command.name)) return unknown_name(command.name);
    state_.apply(GlobalParameterRemoved{command.name});
    return done(true);
  }

  TopologyAnswer operator()(const ImportDefinitions& command) {
    TopologyAnswer answer = done();
    auto fault = apply_definitions(state_, *command.definitions, answer.warnings);
    if (fault) return refused(Kind::kInvalid, std::move(*fault));
    log_warnings(answer.warnings);
    return answer;
  }

 private:
  template <typename Edit>
  TopologyAnswer change_user(const std::string& name, Edit edit) {
    const User* user = catalog_.find_user(name);
    if (!user) return unknown_user(name);
    UserRecord record = *user->record;
    edit(record);
    state_.apply(UserPut{share(std::move(record))});
    return done(true);
  }

  // A later shovel with the same name must not inherit the place in its stream.
  void forget_progress(const ParameterRecord& parameter) {
    if (parameter.component == "shovel")
      (*this)(DeleteGlobalParameter{stream_place_parameter(parameter.vhost, parameter.name)});
  }

  bool has_shovel(const std::string& place) const {
    for (const auto& [name, vhost] : catalog_.vhosts()) {
      const std::string prefix = stream_place_parameter(vhost->record->name, "");
      if (place.starts_with(prefix))
        return vhost->parameters->contains({"shovel", place.substr(prefix.size())});
    }
    return place.starts_with(stream_place_parameter("", ""));
  }

  static bool has_limits(const VhostRecord& vhost) {
    return vhost.max_connections || vhost.max_queues;
  }

  // The value has been checked: an object of integers.
  TopologyAnswer put_limits(const ParameterRecord& record) {
    const bool existed = has_limits(*catalog_.find_vhost(record.vhost)->record);
    TopologyAnswer answer =
        (*this)(SetVhostLimits{record.vhost, limits_from_json(record.value), true});
    answer.existed = existed;
    return answer;
  }

  TopologyState& state_;
  const Catalog& catalog_;
};

}  // namespace

TopologyAnswer execute(TopologyState& state, const AdministrationCommand& command) {
  return std::visit(Administration(state), command);
}

}  // namespace coney
