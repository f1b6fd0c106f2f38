#include "mgmt-ui/features/messages/watch/viewer.h"

#include "broker/access/login/internal_backend.h"
#include "broker/access/rules/access_rules.h"
#include "broker/model/trace/message_tap.h"
#include "mgmt-ui/features/messages/watch/fields.h"

namespace coney::management::watch {
namespace {

namespace json = boost::json;

bool reads_queue(const Viewer& viewer, std::string_view name) {
  return viewer.may(queue_question(viewer.vhost.record->name, Access::kRead, name));
}

// Could the user bind a queue to the exchange so that it gets this key?
bool reads_exchange(const Viewer& viewer, std::string_view name, std::string_view key) {
  const std::string& vhost = viewer.vhost.record->name;
  if (!viewer.may(exchange_question(vhost, Access::kRead, name))) return false;
  const Exchange* exchange = viewer.vhost.find_exchange(name);
  if (exchange && exchange->record->type != "topic") return true;
  return viewer.may({Question::Kind::kTopic, vhost, Access::kRead, name, "#"}) ||
         viewer.may({Question::Kind::kTopic, vhost, Access::kRead, name, key});
}

// Returns whether a hop to a queue remains.
bool keep_readable_hops(const Viewer& viewer, json::array& route) {
  json::array kept;
  bool has_queue = false;
  for (json::value& each : route) {
    const bool is_to_queue = text_at(each.as_object(), "destination_type") == "queue";
    if (is_to_queue && !reads_queue(viewer, text_at(each.as_object(), "destination"))) continue;
    has_queue |= is_to_queue;
    kept.push_back(std::move(each));
  }
  route = std::move(kept);
  return has_queue;
}

}  // namespace

bool Viewer::admit(json::object& event) const {
  const json::value* client = event.if_contains("client");
  const bool is_own = client && text_at(client->as_object(), "user") == caller.name;
  if (!is_own && !caller.is_monitoring()) event.erase("client");
  json::value* route = event.if_contains("route");
  if ((route && keep_readable_hops(*this, route->as_array())) || is_own) return true;
  if (const std::string_view queue = text_at(event, "queue"); !queue.empty())
    return reads_queue(*this, queue);
  if (text_at(event, "reason") == MessageStep::kDirectReply) return caller.is_administrator();
  const std::string_view exchange = text_at(event, "exchange"), key = text_at(event, "routing_key");
  // Nobody can bind to the default exchange, so the permission to read it shows nothing.
  return exchange.empty() ? reads_queue(*this, key) : reads_exchange(*this, exchange, key);
}

OwnerRights::OwnerRights(const Call& call)
    : owner_{call.caller.name, call.caller.tags, call.caller.is_local} {
  if (owner_.is_administrator() || !call.caller.user || !call.caller.user->principal.rights) return;
  const Viewer viewer{*call.vhost(), call.caller, std::bind_front(&Call::may, &call)};
  for (const auto& each : viewer.vhost.queues) reads_queue(viewer, each.first);
  for (const auto& each : viewer.vhost.exchanges) reads_exchange(viewer, each.first, "#");
  grants_ = call.granted;
}

// An administrator could take any permission, so the check at the time of reading is enough.
bool OwnerRights::admit(const Catalog& catalog, const Vhost& vhost, json::object& event) const {
  const auto may = [&](const Question& question) {
    return grants_ ? grants_->contains(question.key())
                   : decide_internally(catalog, owner_.name, question);
  };
  return owner_.is_administrator() || Viewer{vhost, owner_, may}.admit(event);
}

}  // namespace coney::management::watch
