// Clients and administrators who create, change and delete definitions. Some of their requests are
// wrong. What was answered with success has to be true at every node in the end.

#include <boost/json/parse.hpp>
#include <set>

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {
namespace {

namespace json = boost::json;

// In the texts below, @ stands for the name of the step's own vhost and user.
std::string fill(std::string_view text, const std::string& name) {
  std::string filled;
  for (const char each : text) filled += each == '@' ? name : std::string(1, each);
  return filled;
}

struct Kind {
  std::string_view path, body;
  bool can_be_read = true;  // GET of its path says whether it exists.
};

constexpr Kind kKinds[] = {
    {"/api/exchanges/@/hashed", R"({"type": "x-consistent-hash", "durable": true,
                                    "arguments": {"hash-header": "key"}})"},
    {"/api/exchanges/@/delayed", R"({"type": "x-delayed-message", "durable": true,
                                     "arguments": {"x-delayed-type": "topic"}})"},
    {"/api/queues/@/stream", R"({"durable": true, "arguments": {"x-queue-type": "stream"}})"},
    {"/api/policies/@/one", R"({"pattern": "^s", "apply-to": "all", "priority": 1,
                                "definition": {"max-length-bytes": 9000}})"},
    {"/api/policies/@/other", R"({"pattern": "^amq", "apply-to": "exchanges",
                                  "definition": {"alternate-exchange": "hashed"}})"},
    {"/api/operator-policies/@/one", R"({"pattern": ".", "definition": {"max-length": 9}})"},
    {"/api/permissions/@/@", R"({"configure": ".*", "write": "^a", "read": ""})"},
    {"/api/topic-permissions/@/@", R"({"exchange": "amq.topic", "write": "^a", "read": ".*"})"},
    {"/api/vhost-limits/@/max-connections", R"({"value": 100})", false},
    {"/api/user-limits/@/max-channels", R"({"value": 100})", false},
    {"/api/global-parameters/@", R"({"value": {"a": [1, 2.5, "b", true, null]}})"},
    {"/api/parameters/federation-upstream/@/one",
     R"({"value": {"uri": ["amqps://elsewhere:5671/a%20b?heartbeat=5&verify=verify_none"],
                   "max-hops": 2, "expires": 9000, "message-ttl": 9000, "ack-mode": "on-publish",
                   "trust-user-id": false, "queue-type": "quorum", "prefetch-count": 5}})"},
    {"/api/parameters/federation-upstream-set/@/one",
     R"({"value": [{"upstream": "one", "exchange": "other"}]})"},
    {"/api/parameters/shovel/@/one",
     R"({"value": {"src-protocol": "amqp091", "src-uri": "amqp:///@", "src-queue": "from",
                   "src-queue-args": {"x-max-length": 9}, "src-consumer-args": {"x-priority": 1},
                   "src-delete-after": "never", "dest-uri": ["amqp:///@"],
                   "dest-exchange": "amq.fanout", "dest-exchange-key": "key",
                   "dest-publish-properties": {"delivery_mode": 2, "app_id": "a"},
                   "dest-add-forward-headers": true, "ack-mode": "on-confirm"}})"},
};

constexpr std::string_view kDefinitions = R"({
  "users": [{"name": "@", "password": "secret", "tags": "monitoring", "limits": {"max-channels": 9}}],
  "permissions": [{"vhost": "@", "user": "@", "configure": ".*", "write": ".*", "read": ".*"}],
  "topic_permissions": [{"vhost": "@", "user": "@", "exchange": "e", "write": "", "read": ""}],
  "global_parameters": [{"name": "@", "value": [1]}],
  "parameters": [
    {"vhost": "@", "component": "vhost-limits", "name": "limits", "value": {"max-queues": 900}},
    {"vhost": "@", "component": "federation-upstream", "name": "@", "value": {"uri": "amqp://a"}}],
  "policies": [{"vhost": "@", "name": "@", "pattern": "^@", "definition": {"ha-mode": "all"}}],
  "exchanges": [{"vhost": "@", "name": "@", "type": "topic", "durable": true, "arguments": {}}],
  "queues": [{"vhost": "@", "name": "@", "durable": true, "arguments": {}}],
  "bindings": [
    {"vhost": "@", "source": "@", "destination": "@", "destination_type": "queue",
     "routing_key": "#", "arguments": {}},
    {"vhost": "@", "source": "amq.fanout", "destination": "@", "destination_type": "exchange",
     "routing_key": "", "arguments": {}}]})";

// Replaces one value somewhere inside by one of another type or range.
void spoil(json::value& value, Dice& dice) {
  json::value* inner = nullptr;
  if (json::object* object = value.if_object(); object && !object->empty()) {
    inner = &object->begin()[dice.below(object->size())].value();
  } else if (json::array* array = value.if_array(); array && !array->empty()) {
    inner = &pick(dice, *array);
  }
  if (inner && !dice.one_in(8)) return spoil(*inner, dice);
  value = json::parse(pick(dice, {"-1", "2.5", "true", R"("(")", "[7]", R"({"a": 7})"}));
}

// One step's requests, each at any node.
class Administrator {
 public:
  Administrator(World& world, Dice& dice) : world_(world), dice_(dice) {}

  // These return whether the request was carried out.
  bool create(std::string_view path, const json::value& body) {
    const HttpAnswer answer = request("PUT", path, body);
    if (answer || answer.status == 400) expect(path, bool(answer));
    return bool(answer);
  }
  bool remove(std::string_view path) {
    world_.definitions.erase(fill(path, name_));
    const HttpAnswer answer = request("DELETE", path);
    if ((answer || answer.status == 404) && !may_come_late_.contains(path)) expect(path, false);
    return bool(answer);
  }
  // A request that has failed may still be carried out, even after its objects were removed.
  void may_come_late(std::string_view path) { may_come_late_.insert(path); }
  void update(std::string_view path, const json::value& body) {
    if (!request("PUT", path, body)) may_come_late(path);
  }
  HttpAnswer request(std::string_view method, std::string_view path, const json::value& body = {}) {
    sleep(os::draw(dice_, 0s, pick<Time>(dice_, {1ms, 500ms})));
    return world_.any_node(dice_).request(method, fill(path, name_), body);
  }
  json::value parse(std::string_view text) const { return json::parse(fill(text, name_)); }
  void expect(std::string_view path, bool exists) {
    world_.definitions[fill(path, name_)] = exists;
  }
  void forget(std::string_view path) { world_.definitions.erase(fill(path, name_)); }

  // Each takes other objects with it.
  void remove_vhost_and_user() {
    std::erase_if(world_.definitions, [this](const auto& each) {
      return each.second && each.first.find(name_) != std::string::npos;
    });
    if (!dice_.one_in(3)) remove("/api/vhosts/@");
    if (!dice_.one_in(3)) remove("/api/users/@");
  }

 private:
  World& world_;
  Dice& dice_;
  const std::string name_ = fresh_name(dice_, "made");
  std::set<std::string_view> may_come_late_;  // The paths are literals.
};

void manage_object(Administrator& administrator, const Kind& kind, Dice& dice) {
  json::value body = administrator.parse(kind.body);
  const bool is_spoilt = dice.one_in(3);
  if (is_spoilt) spoil(body, dice);
  const bool is_created = administrator.create(kind.path, body);
  if (is_created && is_spoilt) administrator.forget(kind.path);  // It may not be durable.
  if (is_created && dice.one_in(4)) administrator.update(kind.path, administrator.parse(kind.body));
  if (is_created && dice.one_in(2)) administrator.remove(kind.path);
  if (!kind.can_be_read) administrator.forget(kind.path);
}

void manage_binding(Administrator& administrator, Dice& dice) {
  const std::string path = "/api/bindings/@/e/amq.fanout/e/amq.direct";
  if (!administrator.request("POST", path, json::object{{"routing_key", "key"}})) return;
  administrator.expect(path + "/key", true);
  if (dice.one_in(2)) administrator.remove(path + "/key");
}

void administer(World& world, Dice& dice) {
  Administrator administrator(world, dice);
  const json::object everything{{"configure", ".*"}, {"write", ".*"}, {"read", ".*"}};
  if (!administrator.create("/api/vhosts/@", json::object{{"description", "made"}}) ||
      !administrator.create("/api/users/@", json::object{{"password", "a"}, {"tags", ""}}) ||
      !administrator.create("/api/permissions/@/guest", everything)) {
    return;
  }
  for (const Kind& kind : kKinds) {
    if (dice.one_in(2)) manage_object(administrator, kind, dice);
  }
  if (dice.one_in(2)) manage_binding(administrator, dice);
  if (dice.one_in(3)) administrator.request("GET", "/api/definitions/@");
  if (dice.one_in(3)) {
    administrator.update("/api/users/@", json::object{{"tags", "management"}});
    administrator.update("/api/vhosts/@",
                         json::object{{"default_queue_type", "quorum"}, {"tracing", true}});
  }
  if (dice.one_in(2)) administrator.remove_vhost_and_user();
}

// An import is carried out whole or not at all.
void import_definitions(World& world, Dice& dice) {
  Administrator administrator(world, dice);
  json::value file = administrator.parse(kDefinitions);
  const bool is_spoilt = dice.one_in(2);
  if (is_spoilt) spoil(file, dice);
  if (!file.is_object()) return;
  file.as_object()["vhosts"] = administrator.parse(R"([{"name": "@"}])");
  const HttpAnswer answer = administrator.request("POST", "/api/definitions", file);
  if (answer || answer.status == 400) administrator.expect("/api/vhosts/@", bool(answer));
  if (!answer || is_spoilt) return;
  administrator.expect("/api/policies/@/@", true);
  if (dice.one_in(3) && !administrator.request("POST", "/api/definitions", file)) {
    administrator.may_come_late("/api/vhosts/@");
    administrator.may_come_late("/api/users/@");
  }
  if (dice.one_in(2)) administrator.remove_vhost_and_user();
}

void churn_exchanges(World& world, Dice& dice) {
  for (std::uint64_t n = dice.between(1, 6); n != 0; --n) {
    const std::string name = fresh_name(dice, "exchange"), path = "/api/exchanges/%2F/" + name;
    const bool is_declared = world.attempt(world.any_node(dice), [&](Client& client) {
      client.call<amqp::ExchangeDeclareOk>(amqp::ExchangeDeclare{
          .exchange = name, .type = "topic", .durable = true, .auto_delete = true});
      client.call<amqp::ExchangeBindOk>(amqp::ExchangeBind{0, "amq.match", name, "#"});
    });
    if (is_declared && dice.one_in(2)) {
      world.definitions[path] = true;
    } else if (is_declared) {
      const bool is_deleted = world.attempt(world.any_node(dice), [&](Client& client) {
        if (dice.one_in(2)) {
          client.call<amqp::ExchangeDeleteOk>(amqp::ExchangeDelete{.exchange = name});
        } else {
          client.call<amqp::ExchangeUnbindOk>(amqp::ExchangeUnbind{0, "amq.match", name, "#"});
        }
      });
      if (is_deleted) world.definitions[path] = false;
    }
    sleep(os::draw(dice, 0s, 1s));
  }
}

constexpr Activity kDefinitionChanges[] = {
    {"administer", 3, 0, administer},
    {"import definitions", 2, 0, import_definitions},
    {"churn exchanges", 2, 0, churn_exchanges},
};

}  // namespace

std::span<const Activity> definition_activities() {
  return kDefinitionChanges;
}

}  // namespace coney::sim::cluster
