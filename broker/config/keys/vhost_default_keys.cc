#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"
#include "broker/config/plain_text.h"

namespace coney {
namespace {

using namespace setting;

using User = VhostDefaults::User;
using Limits = VhostDefaults::Limits;
using Policy = VhostDefaults::OperatorPolicy;

constexpr ValueRules kPattern = {.type = Type::kPattern};
constexpr ValueRules kPositive = {.type = Type::kInteger, .minimum = 1};
constexpr ValueRules kSize = {.type = Type::kBytes, .minimum = 1};

User& user(Draft& draft, const Name& name) {
  return draft.config.vhost_defaults.users[name];
}
Limits& limits(Draft& draft, const Name& name) {
  return draft.config.vhost_defaults.limits[name];
}
Policy& policy(Draft& draft, const Name& name) {
  return draft.config.vhost_defaults.policies[name];
}

template <std::string User::* field>
void set_of_user(Draft& draft, const Name& name, const Value& value) {
  user(draft, name).*field = value.text;
}

template <std::string Policy::* field>
void set_of_policy(Draft& draft, const Name& name, const Value& value) {
  policy(draft, name).*field = value.text;
}

void set_tags(Draft& draft, const Name& name, const Value& value) {
  std::vector<std::string>& tags = user(draft, name).tags;
  tags.clear();
  for (std::string_view left = value.text; !left.empty();) {
    const std::size_t comma = std::min(left.find(','), left.size());
    if (const auto tag = trimmed(left.substr(0, comma)); !tag.empty()) tags.emplace_back(tag);
    left.remove_prefix(std::min(comma + 1, left.size()));
  }
}

constexpr ConfigKey of_user(std::string_view key, ValueRules value, std::string_view fallback,
                            std::string_view help, decltype(ConfigKey::set) set) {
  return {.key = key,
          .section = Section::kDefinitions,
          .value = value,
          .fallback = fallback,
          .help = help,
          .set = set};
}

// A row for a key of the policy's definition, whose name is in the help.
template <Text name>
constexpr ConfigKey of_policy(std::string_view key, ValueRules value) {
  return {.key = key,
          .section = Section::kDefinitions,
          .value = value,
          .help = "Sets the corresponding key in the operator policy's definition.",
          .set = [](Draft& d, const Name& n, const Value& v) {
            policy(d, n).definition[name.text] = v.integer;
          }};
}

constexpr ConfigKey kVhostDefaultKeys[] = {
    {.key = "default_users.$name.password",
     .section = Section::kDefinitions,
     .help = "Password of a default user, who is created along with each new vhost that matches "
             "`vhost_pattern`. Without this key the user cannot log in with a password. An "
             "existing user keeps their password.",
     .secret = true,
     .set = set_of_user<&User::password>},
    of_user("default_users.$name.vhost_pattern", kPattern, ".*",
            "New vhosts in which the user gets permissions. The expression may match any part of "
            "the vhost's name.",
            set_of_user<&User::vhost_pattern>),
    of_user("default_users.$name.configure", kPattern, ".*",
            "The user's configure permission in those vhosts.", set_of_user<&User::configure>),
    of_user("default_users.$name.write", kPattern, ".*",
            "The user's write permission in those vhosts.", set_of_user<&User::write>),
    of_user("default_users.$name.read", kPattern, ".*",
            "The user's read permission in those vhosts.", set_of_user<&User::read>),
    of_user("default_users.$name.tags", {}, "", "The user's tags, separated by commas.", set_tags),

    of_user("default_limits.vhosts.$id.pattern", kPattern, ".*",
            "New vhosts that get these limits. If several patterns match, the first in the order "
            "of `$id` applies.",
            [](Draft& d, const Name& n, const Value& v) { limits(d, n).vhost_pattern = v.text; }),
    of_user(
        "default_limits.vhosts.$id.max_connections", kPositive, "",
        "Maximum number of client connections to each of those vhosts.",
        [](Draft& d, const Name& n, const Value& v) { limits(d, n).max_connections = v.integer; }),
    of_user("default_limits.vhosts.$id.max_queues", kPositive, "",
            "Maximum number of queues in each of those vhosts.",
            [](Draft& d, const Name& n, const Value& v) { limits(d, n).max_queues = v.integer; }),
    of_user(
        "default_limits.vhosts.$id.max_stored_bytes", kPositive, "",
        "Bytes that each of those vhosts may store. RabbitMQ has no such limit.",
        [](Draft& d, const Name& n, const Value& v) { limits(d, n).max_stored_bytes = v.integer; }),
    of_user(
        "default_limits.vhosts.$id.max_publish_rate", kPositive, "",
        "Messages per second that each of those vhosts takes. RabbitMQ has no such limit.",
        [](Draft& d, const Name& n, const Value& v) { limits(d, n).max_publish_rate = v.integer; }),

    of_user("default_policies.operator.$name.vhost_pattern", kPattern, ".*",
            "New vhosts that get an operator policy of this name.",
            set_of_policy<&Policy::vhost_pattern>),
    of_user("default_policies.operator.$name.queue_pattern", kPattern, ".*",
            "The operator policy's pattern.", set_of_policy<&Policy::queue_pattern>),
    of_user("default_policies.operator.$name.apply_to",
            {.type = Type::kChoice,
             .choices = "all|queues|classic_queues|quorum_queues|streams|exchanges"},
            "all", "Kinds of object that the operator policy applies to.",
            set_of_policy<&Policy::apply_to>),
    of_policy<"expires">("default_policies.operator.$name.expires",
                         {.type = Type::kDuration, .minimum = 1}),
    of_policy<"message-ttl">("default_policies.operator.$name.message_ttl",
                             {.type = Type::kDuration}),
    of_policy<"max-length">("default_policies.operator.$name.max_length", kPositive),
    of_policy<"max-length-bytes">("default_policies.operator.$name.max_length_bytes", kSize),
    of_policy<"max-in-memory-length">("default_policies.operator.$name.max_in_memory_length",
                                      kPositive),
    of_policy<"max-in-memory-bytes">("default_policies.operator.$name.max_in_memory_bytes", kSize),
    of_policy<"delivery-limit">("default_policies.operator.$name.delivery_limit", kPositive),
    of_policy<"queue-version">("default_policies.operator.$name.classic_queues.queue_version",
                               kPositive),
};

}  // namespace

std::span<const ConfigKey> vhost_default_keys() {
  return kVhostDefaultKeys;
}

}  // namespace coney
