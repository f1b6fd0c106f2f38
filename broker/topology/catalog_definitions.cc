#include "broker/topology/catalog_definitions.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

namespace coney {
namespace {

void add(const Exchange& exchange, DefinitionRecords& all) {
  if (exchange.is_default()) return;
  all.exchanges.push_back(exchange.record);
  for (const auto& [identity, outgoing] : exchange.outgoing) {
    all.bindings.push_back(outgoing.binding);
    all.binding_numbers.push_back(outgoing.number);
  }
}

void add(const Vhost& vhost, DefinitionRecords& all) {
  all.vhosts.push_back(vhost.record);
  for (const auto& [name, exchange] : vhost.exchanges) add(*exchange, all);
  for (const auto& [name, queue] : vhost.queues) all.queues.push_back(queue->record);
  for (bool is_operator : {false, true}) {
    for (const CompiledPolicy& policy : vhost.policies->list(is_operator)) {
      all.policies.push_back(policy.record());
    }
  }
  for (const auto& [key, parameter] : *vhost.parameters) all.parameters.push_back(parameter);
}

void add(const User& user, DefinitionRecords& all) {
  all.users.push_back(user.record);
  for (const auto& [vhost, permissions] : user.permissions) {
    all.permissions.push_back(permissions.record);
  }
  for (const auto& [vhost, topics] : user.topic_permissions) {
    for (const auto& [exchange, topic] : topics) all.topic_permissions.push_back(topic.record);
  }
}

// Lists find those of a vhost or of an exchange by searching; hashes need each exchange's order.
void sort_bindings(DefinitionRecords& all) {
  std::vector<std::pair<BindingNumber, BindingPtr>> numbered;
  numbered.reserve(all.bindings.size());
  for (std::size_t n = 0; n != all.bindings.size(); ++n) {
    numbered.emplace_back(all.binding_numbers[n], std::move(all.bindings[n]));
  }
  std::ranges::sort(numbered, {}, [](const auto& one) {
    return std::tie(one.second->vhost, one.second->source, one.first);
  });
  for (std::size_t n = 0; n != numbered.size(); ++n) {
    all.bindings[n] = std::move(numbered[n].second);
  }
  all.binding_numbers.clear();
}

void sort(DefinitionRecords& all) {
  auto named = [](const auto& one) { return std::tie(one->name); };
  auto in_vhost = [](const auto& one) { return std::tie(one->vhost, one->name); };
  std::ranges::sort(all.vhosts, {}, named);
  std::ranges::sort(all.users, {}, named);
  std::ranges::sort(all.global_parameters, {}, named);
  std::ranges::sort(all.exchanges, {}, in_vhost);
  std::ranges::sort(all.queues, {}, in_vhost);
  std::ranges::sort(all.permissions, {},
                    [](const auto& one) { return std::tie(one->user, one->vhost); });
  std::ranges::sort(all.topic_permissions, {},
                    [](const auto& one) { return std::tie(one->user, one->vhost, one->exchange); });
  std::ranges::sort(all.policies, {}, [](const auto& one) {
    return std::tie(one->vhost, one->is_operator, one->name);
  });
  std::ranges::sort(all.parameters, {}, [](const auto& one) {
    return std::tie(one->vhost, one->component, one->name);
  });
  sort_bindings(all);
}

}  // namespace

DefinitionRecords records_of(const Catalog& catalog) {
  DefinitionRecords all;
  for (const auto& [name, vhost] : catalog.vhosts()) add(*vhost, all);
  for (const auto& [name, user] : catalog.users()) add(user, all);
  for (const auto& [name, parameter] : catalog.global_parameters()) {
    all.global_parameters.push_back(parameter);
  }
  return all;
}

void arrange(DefinitionRecords& all) {
  sort(all);
  for (const auto& queue : all.queues) {
    if (queue->exclusive) all.exclusive.emplace(queue->vhost, queue->name);
  }
}

Definitions definitions_of(const Catalog& catalog) {
  DefinitionRecords all = records_of(catalog);
  arrange(all);
  return copy_of(all);
}

}  // namespace coney
