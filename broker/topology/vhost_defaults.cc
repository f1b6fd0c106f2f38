#include "broker/topology/vhost_defaults.h"

#include <algorithm>

#include "broker/model/auth/password_hash.h"
#include "broker/model/policy/policy_target.h"

namespace coney {
namespace {

Pattern compiled(const std::string& pattern) {
  auto made = Pattern::compile(pattern);
  return made ? *made : Pattern();
}

// Hashes the password only once, because hashing is slow and sharing the salt between vhosts
// reveals nothing.
NewVhostRules::Grant grant_of(const std::string& name, const VhostDefaults::User& user,
                              PasswordHashing hashing) {
  auto hash = hash_password(user.password, hashing, random_salt());
  return {.user = {.name = name,
                   .password_hash = user.password.empty() || !hash ? "" : std::move(*hash),
                   .hashing = hashing,
                   .tags = user.tags},
          .permission = {
              .user = name, .configure = user.configure, .write = user.write, .read = user.read}};
}

PolicyRecord policy_of(const std::string& name, const VhostDefaults::OperatorPolicy& policy) {
  PolicyRecord record{
      .is_operator = true,
      .name = name,
      .pattern = policy.queue_pattern,
      .apply_to = parse_policy_target(policy.apply_to).value_or(PolicyTarget::kAll)};
  for (const auto& [key, value] : policy.definition) {
    record.definition.set(key, amqp::Value::int64(value));
  }
  return record;
}

}  // namespace

NewVhostRules::NewVhostRules(const VhostDefaults& defaults) {
  for (const auto& [name, user] : defaults.users) {
    users_.push_back({compiled(user.vhost_pattern), grant_of(name, user, defaults.hashing)});
  }
  for (const auto& [id, limits] : defaults.limits) {
    limits_.push_back({compiled(limits.vhost_pattern), limits});
  }
  for (const auto& [name, policy] : defaults.policies) {
    policies_.push_back({compiled(policy.vhost_pattern), policy_of(name, policy)});
  }
}

Limits NewVhostRules::limit(VhostRecord& vhost) const {
  const auto rule = std::ranges::find_if(
      limits_, [&](const auto& one) { return one.vhosts.matches(vhost.name); });
  if (rule == limits_.end()) return {};
  if (!vhost.max_connections) vhost.max_connections = rule->value.max_connections;
  if (!vhost.max_queues) vhost.max_queues = rule->value.max_queues;
  Limits quota;
  if (const auto bytes = rule->value.max_stored_bytes)
    quota.emplace(VhostQuota::kStoredBytes, bytes);
  if (const auto rate = rule->value.max_publish_rate) quota.emplace(VhostQuota::kPublishRate, rate);
  return quota;
}

std::vector<NewVhostRules::Grant> NewVhostRules::users_of(std::string_view vhost) const {
  std::vector<Grant> users;
  for (const auto& rule : users_) {
    if (!rule.vhosts.matches(vhost)) continue;
    users.push_back(rule.value);
    users.back().permission.vhost = vhost;
  }
  return users;
}

std::vector<PolicyRecord> NewVhostRules::policies_of(std::string_view vhost) const {
  std::vector<PolicyRecord> policies;
  for (const auto& rule : policies_) {
    if (!rule.vhosts.matches(vhost)) continue;
    policies.push_back(rule.value);
    policies.back().vhost = vhost;
  }
  return policies;
}

}  // namespace coney
