#include "broker/topology/catalog.h"

#include "broker/model/arguments/exchange_arguments.h"
#include "broker/model/exchange/exchange_type.h"
#include "broker/topology/exchange_queues.h"

namespace coney {
namespace {

template <typename T>
const T* find_in(const TextMap<Shared<T>>& map, std::string_view name) {
  const Shared<T>* found = map.find(name);
  return found ? found->get() : nullptr;
}

template <typename T>
T* edit_in(TextMap<Shared<T>>& map, std::string_view name) {
  Shared<T>* found = map.edit_known(name);
  return found ? &found->edit() : nullptr;
}

void append_text(std::string& out, std::string_view text) {
  auto size = static_cast<std::uint32_t>(text.size());
  out.append(reinterpret_cast<const char*>(&size), sizeof size).append(text);
}

std::optional<PermissionPattern> compile(std::string_view expression) {
  auto pattern = PermissionPattern::compile(expression);
  if (!pattern) return std::nullopt;
  return std::move(*pattern);
}

std::string alternate_of(const ExchangeRecord& record) {
  const std::string* name = alternate_exchange(record.arguments);
  return name ? *name : std::string();
}

std::unique_ptr<BindingIndex> make_index(const ExchangeRecord& record) {
  if (record.name.empty()) return nullptr;
  const ExchangeType* type = find_exchange_type(record.type);
  return type ? type->make_index(record.arguments) : nullptr;
}

}  // namespace

std::string binding_identity(const BindingRecord& binding) {
  constexpr std::size_t kKindAndSizes = 13;
  std::string identity;
  identity.reserve(kKindAndSizes + binding.destination.size() + binding.routing_key.size());
  identity += binding.destination_kind == DestinationKind::kQueue ? 'q' : 'e';
  append_text(identity, binding.destination);
  append_text(identity, binding.routing_key);
  amqp::encode_table(identity, binding.arguments);
  return identity;
}

const Exchange* Vhost::find_exchange(std::string_view name) const {
  return find_in(exchanges, name);
}

const CatalogQueue* Vhost::find_queue(std::string_view name) const {
  return find_in(queues, name);
}

const CatalogQueue* Vhost::find_queue(QueuePurpose purpose, std::string_view exchange) const {
  const CatalogQueue* queue = find_queue(queue_of_exchange(purpose, exchange));
  return queue && queue->is_of_exchange() ? queue : nullptr;
}

Catalog::Catalog() = default;
Catalog::Catalog(const Catalog& other) = default;
Catalog& Catalog::operator=(const Catalog& other) = default;
Catalog::~Catalog() = default;

void Catalog::apply(const Change& change) {
  ++version_;
  std::visit([this](const auto& one) { put(one); }, change);
}

const Vhost* Catalog::find_vhost(std::string_view name) const {
  return find_in(vhosts_, name);
}

const User* Catalog::find_user(std::string_view name) const {
  return users_.find(name);
}

std::shared_ptr<const PermissionRecord> Catalog::find_permission(std::string_view user,
                                                                 std::string_view vhost) const {
  const User* found = find_user(user);
  const Permissions* entry = found ? found->permissions.find(vhost) : nullptr;
  return entry ? entry->record : nullptr;
}

std::shared_ptr<const TopicPermissionRecord> Catalog::find_topic_permission(
    std::string_view user, std::string_view vhost, std::string_view exchange) const {
  const TopicPermissions* entry = topic_permissions(user, vhost, exchange);
  return entry ? entry->record : nullptr;
}

const TopicPermissions* Catalog::topic_permissions(std::string_view user, std::string_view vhost,
                                                   std::string_view exchange) const {
  const User* found = find_user(user);
  const auto* in_vhost = found ? found->topic_permissions.find(vhost) : nullptr;
  return in_vhost ? in_vhost->find(exchange) : nullptr;
}

bool Catalog::has_access(std::string_view user, std::string_view vhost) const {
  const User* found = find_user(user);
  return found && found->permissions.contains(vhost);
}

bool Catalog::allowed(std::string_view user, std::string_view vhost, Access access,
                      std::string_view resource) const {
  const User* found = find_user(user);
  const Permissions* entry = found ? found->permissions.find(vhost) : nullptr;
  if (!entry) return false;
  const Permissions& permissions = *entry;
  const auto& pattern = access == Access::kConfigure ? permissions.configure
                        : access == Access::kWrite   ? permissions.write
                                                     : permissions.read;
  return pattern && pattern->matches(resource);
}

bool Catalog::topic_allowed(const TopicUser& user, std::string_view vhost,
                            std::string_view exchange, Access access,
                            std::string_view routing_key) const {
  const TopicPermissions* entry = topic_permissions(user.name, vhost, exchange);
  if (!entry) return true;
  const TopicPattern& pattern = access == Access::kRead ? entry->read : entry->write;
  return pattern.matches(routing_key, user.client_id);
}

const Outgoing* Catalog::find_binding(const BindingRecord& binding) const {
  const Vhost* vhost = find_vhost(binding.vhost);
  const Exchange* source = vhost ? vhost->find_exchange(binding.source) : nullptr;
  return source ? source->outgoing.find(&binding) : nullptr;
}

Vhost* Catalog::edit_vhost(std::string_view name) {
  return edit_in(vhosts_, name);
}

Exchange* Catalog::edit_exchange(std::string_view vhost, std::string_view name) {
  Vhost* const in = edit_vhost(vhost);
  Exchange* const exchange = in ? edit_in(in->exchanges, name) : nullptr;
  if (exchange) destinations_.edit(exchange->destination).exchange = exchange;
  return exchange;
}

CatalogQueue* Catalog::edit_queue(std::string_view vhost, std::string_view name) {
  Vhost* const in = edit_vhost(vhost);
  CatalogQueue* const queue = in ? edit_in(in->queues, name) : nullptr;
  if (queue) destinations_.edit(queue->destination).queue = queue;
  return queue;
}

Catalog::BindingTarget Catalog::edit_target(const BindingRecord& binding) {
  if (binding.destination_kind == DestinationKind::kQueue) {
    CatalogQueue* queue = edit_queue(binding.vhost, binding.destination);
    return queue ? BindingTarget{queue->destination, &queue->incoming} : BindingTarget{};
  }
  Exchange* exchange = edit_exchange(binding.vhost, binding.destination);
  return exchange ? BindingTarget{exchange->destination, &exchange->incoming} : BindingTarget{};
}

void Catalog::put(const VhostPut& change) {
  Vhost* const vhost = &vhosts_.edit(change.record->name).edit();
  vhost->record = change.record;
  if (vhost->exchanges.contains(std::string_view())) return;
  ExchangeRecord nameless{.vhost = change.record->name, .type = "direct", .durable = true};
  put(ExchangePut{std::make_shared<const ExchangeRecord>(std::move(nameless))});
}

void Catalog::put(const VhostRemoved& change) {
  const Vhost* gone = find_vhost(change.name);
  if (!gone) return;
  for (const auto& [name, exchange] : gone->exchanges) destinations_.remove(exchange->destination);
  for (const auto& [name, queue] : gone->queues) destinations_.remove(queue->destination);
  if (gone->tracing) --traced_vhosts_;
  vhosts_.erase(change.name);
  for (const auto& [name, before] : TextMap<User>(users_)) {
    if (!before.permissions.contains(change.name) &&
        !before.topic_permissions.contains(change.name))
      continue;
    User& user = users_.edit(name);
    user.permissions.erase(change.name);
    user.topic_permissions.erase(change.name);
  }
}

void Catalog::put(const UserPut& change) {
  users_.edit(change.record->name).record = change.record;
}

void Catalog::put(const UserRemoved& change) {
  users_.erase(change.name);
}

void Catalog::put(const PermissionRemoved& change) {
  if (User* user = users_.edit_known(change.user)) user->permissions.erase(change.vhost);
}

void Catalog::put(const TopicPermissionRemoved& change) {
  User* user = users_.edit_known(change.user);
  if (!user) return;
  auto& in_vhost = user->topic_permissions.edit(change.vhost);
  in_vhost.erase(change.exchange);
  if (in_vhost.empty()) user->topic_permissions.erase(change.vhost);
}

void Catalog::put(const PolicyPut& change) {
  Vhost* vhost = edit_vhost(change.record->vhost);
  if (vhost) vhost->policies.edit().list(change.record->is_operator).put(change.record);
}

void Catalog::put(const PolicyRemoved& change) {
  Vhost* vhost = edit_vhost(change.vhost);
  if (vhost) vhost->policies.edit().list(change.is_operator).remove(change.name);
}

void Catalog::put(const ParameterPut& change) {
  const ParameterRecord& record = *change.record;
  Vhost* vhost = edit_vhost(record.vhost);
  if (vhost) vhost->parameters.edit().put({record.component, record.name}, change.record);
}

void Catalog::put(const ParameterRemoved& change) {
  Vhost* vhost = edit_vhost(change.vhost);
  if (vhost) vhost->parameters.edit().erase({change.component, change.name});
}

void Catalog::put(const GlobalParameterPut& change) {
  global_parameters_.edit().put(change.record->name, change.record);
}

StoredQueueId Catalog::stored_id(std::string_view vhost, std::string_view name,
                                 QueueId queue) const {
  const Vhost* found = find_vhost(vhost);
  const CatalogQueue* known = found ? found->find_queue(name) : nullptr;
  return known && known->id == queue ? known->stored_id : StoredQueueId{UINT64_MAX};
}

std::string_view Catalog::node_name(NodeNumber number) const {
  const auto found = nodes_->find(number);
  return found == nodes_->end() ? std::string_view() : found->second->name;
}

void Catalog::put(const GlobalParameterRemoved& change) {
  global_parameters_.edit().erase(change.name);
}

void Catalog::put(const PermissionPut& change) {
  User* user = users_.edit_known(change.record->user);
  if (!user) return;
  const PermissionRecord& record = *change.record;
  user->permissions.edit(record.vhost) = {change.record, compile(record.configure),
                                          compile(record.write), compile(record.read)};
}

void Catalog::put(const TopicPermissionPut& change) {
  User* user = users_.edit_known(change.record->user);
  if (!user) return;
  const TopicPermissionRecord& record = *change.record;
  const TopicVariables variables{record.user, record.vhost, std::nullopt};
  user->topic_permissions.edit(record.vhost).edit(record.exchange) = {
      change.record, TopicPattern(record.write, variables), TopicPattern(record.read, variables)};
}

void Catalog::put(const ExchangePut& change) {
  Vhost* vhost = edit_vhost(change.record->vhost);
  if (!vhost) return;
  Exchange* exchange = edit_exchange(change.record->vhost, change.record->name);
  if (!exchange) {
    exchange = &vhost->exchanges.edit(change.record->name).edit();
    exchange->index = make_index(*change.record);
    exchange->purposes = purposes_of(*change.record);
    exchange->destination = destinations_.add({.exchange = exchange});
  }
  exchange->record = change.record;
  exchange->alternate = change.alternate ? *change.alternate : alternate_of(*change.record);
}

void Catalog::put(const ExchangeAlternatePut& change) {
  Exchange* exchange = edit_exchange(change.vhost, change.name);
  if (exchange) exchange->alternate = change.alternate;
}

void Catalog::put(const ExchangeRemoved& change) {
  Exchange* exchange = edit_exchange(change.vhost, change.name);
  if (!exchange) return;
  BindingSet bindings = exchange->incoming;
  for (const auto& [identity, outgoing] : exchange->outgoing) bindings.insert(outgoing.binding);
  unbind_all(bindings);
  destinations_.remove(exchange->destination);
  edit_vhost(change.vhost)->exchanges.erase(change.name);
}

void Catalog::put(const QueuePut& change) {
  Vhost* vhost = edit_vhost(change.record->vhost);
  if (!vhost) return;
  CatalogQueue* queue = edit_queue(change.record->vhost, change.record->name);
  if (!queue) {
    queue = &vhost->queues.edit(change.record->name).edit();
    queue->destination = destinations_.add({.queue = queue});
    if (purpose_of(change.record->name, true) == QueuePurpose::kState) ++vhost->hidden_queues;
  }
  queue->record = change.record;
  queue->id = change.id;
  queue->owner = change.owner;
  queue->stored_id = change.stored_id;
  queue->from_disk = change.from_disk;
  queue->home = change.home;
  queue->members = change.members;
  queue->bootstrap_count = change.bootstrap_count;
  queue->settings = change.settings;
}

void Catalog::put(const QueueSettingsPut& change) {
  CatalogQueue* queue = edit_queue(change.vhost, change.name);
  if (queue) queue->settings = change.settings;
}

void Catalog::put(const QueueMembersPut& change) {
  CatalogQueue* queue = edit_queue(change.vhost, change.name);
  if (!queue) return;
  queue->id = change.id;
  queue->members = change.members;
  queue->bootstrap_count = change.bootstrap_count;
}

void Catalog::put(const QueueRemoved& change) {
  CatalogQueue* queue = edit_queue(change.vhost, change.name);
  if (!queue) return;
  unbind_all(BindingSet(queue->incoming));
  destinations_.remove(queue->destination);
  Vhost* vhost = edit_vhost(change.vhost);
  if (purpose_of(change.name, true) == QueuePurpose::kState) --vhost->hidden_queues;
  vhost->queues.erase(change.name);
}

void Catalog::put(const BindingPut& change) {
  const BindingRecord& binding = *change.record;
  Exchange* source = edit_exchange(binding.vhost, binding.source);
  if (!source || !source->index) return;
  BindingTarget target = edit_target(binding);
  if (!target.incoming) return;
  Outgoing& outgoing = source->outgoing.edit(&binding);
  if (outgoing.binding) return;
  const BindingNumber number = ++last_binding_;
  outgoing = {change.record, number};
  target.incoming->insert(change.record);
  source->index->add_numbered(binding.routing_key, binding.arguments, target.index, number);
}

void Catalog::put(const BindingRemoved& change) {
  unbind(*change.record);
}

void Catalog::put(const TracingPut& change) {
  Vhost* vhost = edit_vhost(change.vhost);
  if (!vhost || vhost->tracing == change.on) return;
  vhost->tracing = change.on;
  change.on ? ++traced_vhosts_ : --traced_vhosts_;
}

// `binding` is equal to the one that goes, not always the same object.
void Catalog::unbind(const BindingRecord& binding) {
  const Outgoing* found = find_binding(binding);
  if (!found) return;
  const auto [known, number] = *found;
  Exchange* source = edit_exchange(binding.vhost, binding.source);
  BindingTarget target = edit_target(binding);
  source->index->remove_numbered(binding.routing_key, binding.arguments, target.index, number);
  target.incoming->erase(known);
  source->outgoing.erase(known.get());
}

void Catalog::unbind_all(const BindingSet& bindings) {
  for (const BindingPtr& binding : bindings) unbind(*binding);
}

}  // namespace coney
