#include "mgmt-ui/features/messages/inbox/holder.h"

#include <fmt/format.h>

#include "broker/model/exchange/routed_message.h"
#include "broker/model/message/message_draft.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management::inbox {

Holder::Holder(const Call& call, const CatalogQueue& queue)
    : directory_(call.directory),
      services_(call.services),
      record_(queue.record),
      stored_id_(queue.stored_id) {}

std::optional<Failure> Holder::failure(const Message& message) {
  auto found = vhost() ? failure_of(message, record_->name, *this) : std::nullopt;
  // With this setting, the broker's entry in x-death may be followed by a publisher's.
  if (found && found->way.is_proven && services_.config().trust_publisher_deaths) {
    const LastDeath last = way_to_last_death(message).death, &first = found->way.death;
    found->way.is_proven = last.queue == first.queue && last.exchange == first.exchange &&
                           last.routing_key == first.routing_key;
  }
  return found;
}

std::uint64_t Holder::fingerprint(const BrowsedMessage& browsed) const {
  const std::hash<std::string_view> hash;
  return hash(fmt::format("{} {} {} {} {}", static_cast<std::uint64_t>(stored_id_),
                          browsed.place.level, browsed.place.position,
                          hash(browsed.message->envelope()), hash(browsed.message->body())));
}

const QueueSettings* Holder::settings_of(std::string_view queue) const {
  const CatalogQueue* found = vhost()->find_queue(queue);
  return found ? found->settings.get() : nullptr;
}

bool Holder::has_consumers(std::string_view queue) const {
  const CatalogQueue* found = vhost()->find_queue(queue);
  const QueueStats* stats = found ? services_.statistics().tables().find(found->id) : nullptr;
  return stats && stats->gauges.consumers != 0;
}

std::vector<std::string> Holder::route(std::string_view exchange, std::string_view key,
                                       const Message& message) {
  constexpr std::size_t kMostNamed = 64;
  if (exchange.empty() && settings_of(key)) return {std::string(key)};
  const Exchange* found = vhost()->find_exchange(exchange);
  if (!found) return {};
  const amqp::PropertyList list = property_list_of(message);
  std::vector<QueueId> queues;
  services_.route(*vhost(), *found,
                  {.keys = {&key, 1},
                   .headers = list.headers.value_or(""),
                   .properties = &list,
                   .passed = QueuePurpose::kHistory},
                  queues);
  if (queues.size() > kMostNamed) return {""};
  std::vector<std::string> names;
  names.reserve(queues.size());
  for (const QueueId id : queues) names.push_back(name_of(id));
  return names;
}

const std::string& Holder::name_of(QueueId id) {
  const auto [known, is_new] = names_.try_emplace(id);
  if (!is_new || !id.valid()) return known->second;
  for (const auto& [name, queue] : vhost()->queues) {
    if (queue->id == id) return known->second = name;
  }
  return known->second;
}

}  // namespace coney::management::inbox
