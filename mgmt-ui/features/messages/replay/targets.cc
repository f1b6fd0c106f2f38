#include "mgmt-ui/features/messages/replay/targets.h"

#include "broker/model/exchange/routed_message.h"
#include "broker/model/message/message_draft.h"
#include "mgmt-ui/features/messages/browse/message_rights.h"

namespace coney::management {
namespace {

bool routes_to_origin(const Call& call, const Message& message, const LastDeath& death,
                      std::span<const std::string_view> keys) {
  const Exchange* exchange = call.vhost()->find_exchange(death.exchange);
  if (!exchange) return false;
  const amqp::PropertyList list = property_list_of(message);
  std::vector<QueueId> queues;
  call.services.route(*call.vhost(), *exchange,
                      {.keys = keys, .headers = list.headers.value_or(""), .properties = &list},
                      queues);
  return std::ranges::count(queues, call.vhost()->find_queue(death.queue)->id) != 0;
}

// Only the broker publishes to an internal exchange, so only its own header may name one.
bool claims_internal_exchange(const Call& call, const WayBack& way) {
  const Exchange* exchange = call.vhost()->find_exchange(way.death.exchange);
  if (!exchange || !exchange->record->internal) return false;
  return !way.is_proven ||
         (call.config().trust_publisher_deaths && !call.caller.is_administrator());
}

// Returns nullopt if no permission would allow the replay.
std::optional<Permits::Questions> replay_questions(const Call& call, const Message& message,
                                                   const WayBack& way) {
  const LastDeath& death = way.death;
  const Vhost* vhost = call.vhost();
  if (!vhost || !vhost->find_queue(death.queue) || claims_internal_exchange(call, way) ||
      (!way.is_proven && !may_keep_user_id(call, message, "")))
    return std::nullopt;
  std::vector<std::string_view> keys = routing_keys_of(message);
  keys.front() = death.routing_key;
  Permits::Questions questions = publish_questions(*vhost, death.exchange, keys);
  questions.push_back(
      Question{Question::Kind::kQueue, vhost->record->name, Access::kWrite, death.queue}.key());
  if (!way.is_proven && !routes_to_origin(call, message, death, keys))
    questions.push_back(publish_questions(*vhost, "").front());
  return questions;
}

}  // namespace

WayBack way_to_last_death(const Message& message) {
  return {last_death(message).value_or(LastDeath{}), message.has_died()};
}

std::string_view obstacle_of(const Vhost* vhost, std::string_view source,
                             const std::string& origin) {
  if (origin.empty()) return "no_origin";
  if (origin == source) return "same_queue";
  const CatalogQueue* queue = vhost ? vhost->find_queue(origin) : nullptr;
  if (!queue || queue->is_of_exchange()) return "missing";
  if (queue->record->exclusive) return "exclusive";
  return queue->id.valid() ? "" : "unavailable";
}

bool may_replay(const Call& call, const Message& message, const WayBack& way) {
  const auto questions = replay_questions(call, message, way);
  return questions && call.may_all(*questions);
}

void ReplayClaims::add(const Call& call, const Message& message, const WayBack& way) {
  ++messages_[replay_questions(call, message, way)];
}

std::uint64_t ReplayClaims::refused(const Call& call) const {
  std::uint64_t count = 0;
  for (const auto& [questions, messages] : messages_)
    count += questions && call.may_all(*questions) ? 0 : messages;
  return count;
}

}  // namespace coney::management
