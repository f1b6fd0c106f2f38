#include "broker/protocols/mqtt/mqtt_filters.h"

#include <algorithm>
#include <array>
#include <cassert>
#include <set>

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declare_rules.h"
#include "broker/base/log/log.h"
#include "broker/protocols/mqtt/mqtt_session.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/shard/server_context.h"
#include "protocols/limits.h"
#include "protocols/mqtt/broker_packets.h"
#include "protocols/mqtt/topic.h"

namespace coney {
namespace {

// The consumer of a shared subscription has its filter as its tag.
constexpr std::array<std::string_view, 2> kConsumerTags{"mqtt-qos0", "mqtt-qos1"};

std::string tag_for(std::uint8_t qos) {
  return std::string(kConsumerTags.at(qos == 0 ? 0 : 1));
}

// A subscriber that reconnects again and again must not lose a message to the delivery limit.
QueueRecord lasting_queue(bool is_quorum, std::optional<std::uint32_t> expiry) {
  QueueRecord record{.type = is_quorum ? "quorum" : "classic", .durable = true};
  if (is_quorum) record.arguments.set("x-delivery-limit", amqp::Value::int64(-1));
  if (expiry.value_or(SessionRecord::kNever) != SessionRecord::kNever)
    record.arguments.set("x-expires", expires_after(*expiry));
  record.arguments.set("x-queue-type", amqp::Value::text(record.type));
  return record;
}

}  // namespace

struct MqttFilters::Request {
  struct Item {
    std::string filter;
    mqtt::SubscriptionOptions options;
  };

  std::optional<mqtt::Kind> answer{};  // A session that goes on gets none.
  std::vector<std::pair<mqtt::PacketId, std::size_t>> packets{};  // With their numbers of items.
  std::uint64_t began = 0;                                        // By Shard::uptime().
  std::vector<Item> items{};
  std::vector<mqtt::Reason> reasons{};  // For each item.
  MaybeError refusal{};
  bool changes_shares = false;
  std::vector<TopologyCommand> commands{};
  std::map<std::string, std::string> consumers{};  // The queues to start or to cancel, by tag.
};

MqttFilters::MqttFilters(MqttSession& session, bool is_bridge)
    : session_(session), is_bridge_(is_bridge) {}

MqttFilters::~MqttFilters() = default;

std::pair<const FilterSet&, FilterSet::Source> MqttFilters::of_consumer(
    const Consumer& consumer) const {
  using enum FilterSet::Source;
  if (!mqtt::is_shared(consumer.tag)) return {own_, consumer.no_ack ? kQos0 : kQos1};
  return {shared_.find(consumer.tag)->second, kShared};
}

const CatalogQueue* MqttFilters::queue_of(const std::string& filter) {
  const FilterSet::Subscription* subscription = own_.find(filter);
  if (!subscription) return nullptr;
  return session_.scope().vhost().find_queue(subscription->binding->destination);
}

// ---- checks ----

// All members of a shared subscription make the same binding.
BindingRecord MqttFilters::binding_for(std::string_view filter,
                                       const mqtt::SubscriptionOptions& options) const {
  const bool is_shared = mqtt::is_shared(filter);
  const std::string routed = routed_filter(session_.config(), mqtt::inner_filter(filter));
  const std::string key = mqtt::key_of(routed);
  return {session_.connection().identity().vhost,
          session_.config().exchange,
          DestinationKind::kQueue,
          is_shared ? shared_queue_name(filter)
                    : subscription_queue_name(session_.client_id(), options.qos),
          key,
          is_shared ? binding_arguments(routed, key, {}, mqtt::Version::k311)
                    : binding_arguments(routed, key, options, session_.version())};
}

// All questions are asked at once, so that a login backend gets them together.
MaybeError MqttFilters::check(const BindingRecord& binding, bool subscribes) {
  ClientScope& scope = session_.scope();
  MaybeError first = check_bind(scope, binding);
  const auto ask = [&](const Question& question) {
    MaybeError error = check_access(scope, question);
    if (!first) first = std::move(error);
  };
  if (subscribes) {
    ask(queue_question(binding.vhost, Access::kConfigure, binding.destination));
    ask(queue_question(binding.vhost, Access::kRead, binding.destination));
  }
  const Exchange* exchange = scope.vhost().find_exchange(binding.source);
  if (exchange && exchange->record->type == "topic")
    ask(topic_question(scope, binding.vhost, Access::kRead, binding.source, binding.routing_key));
  return first;
}

bool MqttFilters::begin_request(std::span<const mqtt::Subscribe> packets, mqtt::Kind answer) {
  const bool subscribes = answer == mqtt::Kind::kSuback;
  auto request = std::make_unique<Request>(Request{answer});
  std::vector<mqtt::Subscribe::Item> items;
  for (const mqtt::Subscribe& packet : packets) {
    request->packets.emplace_back(packet.id, packet.items.size());
    items.insert(items.end(), packet.items.begin(), packet.items.end());
  }
  FilterLoad load = own_.load();
  for (const auto& [filter, set] : shared_) load.add(filter);
  std::set<std::string_view> counted;
  const auto admits = [&](std::string_view filter) {
    const std::size_t catalogs = session_.scope().shard().server().shards.size() + 2;
    return load.try_to_add(filter) &&
           session_.connection().may_keep(catalogs * load.unusual_cost_of(filter));
  };
  for (auto [filter, options] : items) {
    const bool is_shared = mqtt::is_shared(filter);
    if (is_bridge_ && !is_shared) options.no_local = options.retain_as_published = true;
    // A message that the client has not released could go to another member meanwhile.
    if (is_shared && session_.hold().lasts()) options.qos = std::min<std::uint8_t>(options.qos, 1);
    std::string kept = is_shared ? std::string(filter) : routed_filter(session_.config(), filter);
    const bool is_new =
        subscribes && !own_.find(kept) && !shared_.contains(kept) && counted.insert(filter).second;
    if (is_new && !admits(kept)) {
      counted.erase(filter);
      request->reasons.push_back(mqtt::Reason::kQuotaExceeded);
      request->items.emplace_back();
      continue;
    }
    const FilterSet::Subscription* known = subscribes ? nullptr : own_.find(kept);
    const bool needs_rights = subscribes || known;
    MaybeError error =
        needs_rights ? check(known ? *known->binding : binding_for(filter, options), subscribes)
                     : std::nullopt;
    request->reasons.push_back(error ? mqtt::Reason::kNotAuthorized
                                     : static_cast<mqtt::Reason>(options.qos));
    request->items.push_back({std::move(kept), options});
    if (!request->refusal) request->refusal = std::move(error);
  }
  if (session_.scope().rights().has_questions() || (packets.size() > 1 && request->refusal))
    return false;
  request_ = std::move(request);
  request_->began = session_.scope().shard().uptime();
  return true;
}

// Each step of a request has a time limit of its own, but the client is to hear within a minute.
std::optional<std::uint64_t> MqttFilters::awaits_since() const {
  return request_ && request_->answer ? std::optional(request_->began) : std::nullopt;
}

// ---- subscribing ----

bool MqttFilters::subscribe(std::span<const mqtt::Subscribe> packets) {
  if (!begin_request(packets, mqtt::Kind::kSuback)) return false;
  for (std::size_t n = 0; n != request_->items.size(); ++n) {
    const auto& [filter, options] = request_->items[n];
    if (mqtt::is_shared(filter) && !mqtt::is_failure(request_->reasons[n]))
      request_->reasons[n] = add_share({filter, options});
  }
  // A retained message that came before the request is not to arrive as a live one, too.
  session_.publisher().after_retained_messages(
      [this] { save_shares(&MqttFilters::plan_subscriptions); });
  return true;
}

mqtt::Reason MqttFilters::add_share(const mqtt::Subscribe::Item& item) {
  std::vector<SharedSubscription>& shares = session_.hold().record().shares;
  const auto known = std::ranges::find(shares, item.filter, &SharedSubscription::filter);
  std::size_t bytes = item.filter.size();  // Each record of the session has all its shares.
  for (const SharedSubscription& each : shares) bytes += each.filter.size();
  if (known == shares.end() && (shares.size() == limit::kShares || bytes > limit::kShareBytes))
    return mqtt::Reason::kQuotaExceeded;
  (known == shares.end() ? shares.emplace_back() : *known) =
      SharedSubscription{std::string(item.filter), item.options};
  request_->changes_shares = true;
  return static_cast<mqtt::Reason>(item.options.qos);
}

void MqttFilters::plan_subscriptions() {
  for (std::size_t n = 0; n != request_->items.size(); ++n) {
    const auto& [filter, options] = request_->items[n];
    if (mqtt::is_failure(request_->reasons[n])) continue;
    mqtt::is_shared(filter) ? plan_share({filter, options}) : plan_own(filter, options);
  }
  send_commands(&MqttFilters::start_consumers);
}

// The new binding comes before the old one goes, so that no message is missed.
void MqttFilters::plan_own(const std::string& filter, const mqtt::SubscriptionOptions& options) {
  using enum mqtt::RetainHandling;
  const FilterSet::Subscription* old = own_.find(filter);
  if (options.retain_handling == kAlways || (options.retain_handling == kIfNew && !old))
    session_.retained().add(filter);
  session_.system_topics().add(filter);
  BindingRecord binding = binding_for(filter, options);
  plan_queue(binding.destination, tag_for(options.qos), own_queue(options.qos));
  plan_binding<Bind>(binding);
  if (old && binding_identity(*old->binding) != binding_identity(binding))
    plan_binding<Unbind>(*old->binding);
  own_.put(filter, {options, share(std::move(binding))});
}

void MqttFilters::plan_share(const SharedSubscription& subscription) {
  BindingRecord binding = binding_for(subscription.filter, subscription.options);
  plan_queue(binding.destination, subscription.filter, shared_queue());
  // A session that goes on keeps its subscriptions without the right to make them anew.
  if (request_->answer || !session_.scope().catalog().has_binding(binding))
    plan_binding<Bind>(binding);
  const std::string routed = filter_of_binding(binding);
  shared_[subscription.filter].put(routed, {subscription.options, share(std::move(binding))});
}

QueueRecord MqttFilters::own_queue(std::uint8_t qos) {
  SessionRecord& record = session_.hold().record();
  if (!session_.hold().lasts()) return {.durable = true, .exclusive = true};
  record.has_queues = true;
  return lasting_queue(qos != 0 && session_.config().has_quorum_sessions, record.expiry);
}

// The members on other nodes must not depend on this one. The SessionStore deletes the queue when
// its last session ends; the expiry is for the case that the sessions' records are lost.
QueueRecord MqttFilters::shared_queue() {
  constexpr std::uint32_t kLeastExpiry = 60;
  std::optional<std::uint32_t> expiry = session_.config().max_session_expiry;
  if (expiry) expiry = std::max(*expiry, kLeastExpiry);
  return lasting_queue(
      session_.config().has_quorum_sessions || session_.scope().shard().is_in_cluster(), expiry);
}

// A queue that exists is used as it is, unless it is left over from a predecessor's connection.
void MqttFilters::plan_queue(const std::string& name, const std::string& tag, QueueRecord wanted) {
  ClientScope& scope = session_.scope();
  if (session_.subscriptions().consumers().has(tag) ||
      !request_->consumers.emplace(tag, name).second)
    return;
  const CatalogQueue* queue = scope.vhost().find_queue(name);
  if (queue && !queue->record->exclusive) return;
  if (queue) {
    request_->commands.emplace_back(
        DeleteQueue{scope.vhost_name(), name, queue->stored_id, deletion_reason::kSessionEnded});
  }
  wanted.vhost = scope.vhost_name();
  wanted.name = name;
  if (wanted.exclusive) session_.connection().exclusive_queue_declared();
  const ConnectionId owner = wanted.exclusive ? scope.id().connection : ConnectionId{};
  request_->commands.emplace_back(DeclareQueue{std::move(wanted), scope.shard().id(), owner});
}

template <typename Command>
void MqttFilters::plan_binding(const BindingRecord& binding) {
  request_->commands.emplace_back(Command{.record = binding, .by = session_.connection().id()});
}

void MqttFilters::restore() {
  ClientScope& scope = session_.scope();
  request_ = std::make_unique<Request>();
  session_.retained().take_rest_of_predecessor();
  for (const CatalogQueue* queue :
       lasting_queues(scope.shard(), scope.vhost_name(), session_.client_id())) {
    request_->consumers.emplace(tag_for(queue->record->name.ends_with('0') ? 0 : 1),
                                queue->record->name);
    for (const BindingPtr& binding : queue->incoming) {
      const std::string filter = filter_of_binding(*binding);
      if (binding->source == session_.config().exchange && mqtt::is_filter(filter)) {
        own_.put(filter, {options_of_binding(*binding), binding});
        session_.system_topics().add(filter);
      }
    }
  }
  for (const SharedSubscription& subscription : session_.hold().record().shares)
    plan_share(subscription);
  send_commands(&MqttFilters::start_consumers);
}

// ---- unsubscribing ----

void MqttFilters::unsubscribe(const mqtt::Subscribe& packet) {
  if (!begin_request({&packet, 1}, mqtt::Kind::kUnsuback)) return;
  session_.publisher().after_own_messages([this] { plan_unsubscriptions(); });
}

void MqttFilters::plan_unsubscriptions() {
  for (std::size_t n = 0; n != request_->items.size(); ++n) {
    const std::string& filter = request_->items[n].filter;
    if (mqtt::is_failure(request_->reasons[n])) continue;
    const auto is_it = [&filter](const SharedSubscription& each) { return each.filter == filter; };
    if (const FilterSet::Subscription* own = own_.find(filter)) {
      plan_binding<Unbind>(*own->binding);
      own_.erase(filter);
    } else if (std::erase_if(session_.hold().record().shares, is_it) != 0) {
      request_->changes_shares = true;
      request_->consumers[filter];
    } else {
      request_->reasons[n] = mqtt::Reason::kNoSubscriptionExisted;
    }
  }
  send_commands(&MqttFilters::cancel_consumers);
}

void MqttFilters::cancel_consumers() {
  if (request_->consumers.empty()) return save_shares(&MqttFilters::answer);
  const std::string tag = request_->consumers.extract(request_->consumers.begin()).key();
  session_.scope().begin_request();
  session_.subscriptions().consumers().cancel(tag, [this, tag] {
    shared_.erase(tag);
    step_later(&MqttFilters::cancel_consumers);
  });
}

// ---- the steps ----

void MqttFilters::step_later(Step next) {
  session_.await<>(std::bind_front(next, this))();
}

void MqttFilters::save_shares(Step next) {
  if (!request_->changes_shares) return (this->*next)();
  session_.hold().save(session_.await<>(std::bind_front(next, this)));
}

void MqttFilters::send_commands(Step next) {
  std::vector<TopologyCommand> commands = std::exchange(request_->commands, {});
  if (commands.empty()) return (this->*next)();
  session_.scope().permit_all(std::move(commands), [this, next](std::vector<PermittedCommand> all) {
    for (PermittedCommand& command : all) {
      const bool is_last = &command == &all.back();
      session_.scope().command(std::move(command), [this, next, is_last](bool /*existed*/) {
        if (is_last) (this->*next)();
      });
    }
  });
}

// A shared subscription with QoS 0 acknowledges too, so that a slow member gets fewer messages.
void MqttFilters::start_consumers() {
  if (request_->consumers.empty()) return look_up_retained();
  const auto next = request_->consumers.extract(request_->consumers.begin());
  session_.scope().begin_request();
  session_.scope().authorise([this, tag = next.key(), queue = next.mapped()] {
    session_.subscriptions().consumers().subscribe(
        {.queue = queue, .tag = tag, .no_ack = tag == kConsumerTags[0]},
        [this](const Consumer&) { step_later(&MqttFilters::start_consumers); });
  });
}

// The catalog's record of a binding takes the place of the client's copy.
void MqttFilters::look_up_retained() {
  for (const auto& [filter, options] : request_->items) {
    const FilterSet::Subscription* own = own_.find(filter);
    if (const Outgoing* known =
            own ? session_.scope().catalog().find_binding(*own->binding) : nullptr)
      own_.put(filter, {own->options, known->binding});
  }
  session_.retained().look_up([this] { answer(); });
}

void MqttFilters::answer() {
  const std::unique_ptr<Request> request = std::move(request_);
  session_.system_topics().send_if_due();
  if (!request->answer) return session_.retained().begin();
  std::span<const mqtt::Reason> reasons = request->reasons;
  for (const auto& [id, count] : request->packets) {
    session_.connection().send(
        mqtt::subscription_answer(*request->answer, session_.version(), id, reasons.first(count)));
    reasons = reasons.subspan(count);
  }
  if (const auto refused = std::ranges::count(request->reasons, mqtt::Reason::kQuotaExceeded)) {
    log::warning(log::Category::kConnection,
                 "connection {}: {} topic filters are refused, because they are too deep or the "
                 "session has too many for the limits or the memory",
                 session_.connection().identity().title(), refused);
  }
  if (request->refusal && session_.config().disconnect_on_unauthorized)
    return session_.scope().fail(*request->refusal);
  if (request->refusal) session_.record_refusal(*request->refusal);
  session_.retained().begin();
}

// Only an error of the request itself is answered. After a takeover, the request may have
// succeeded.
std::string MqttFilters::failed_answer(mqtt::Reason reason) const {
  if (!request_ || request_->answer != mqtt::Kind::kSuback ||
      reason != mqtt::Reason::kImplementationSpecificError)
    return {};
  const auto [id, count] = request_->packets.front();
  return mqtt::subscription_answer(*request_->answer, session_.version(), id,
                                   std::vector(count, reason));
}

}  // namespace coney
