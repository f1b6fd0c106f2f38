// What operators see of MQTT and STOMP in the API, the metrics and the commands.

#include <gmock/gmock.h>

#include "broker/model/message/mqtt_trailer.h"
#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "mgmt-ui/features/findings/watches.h"
#include "mgmt-ui/features/history/sampling.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/rabbitmq/prometheus/metrics.h"
#include "mgmt-ui/views/services/mqtt_state.h"
#include "mgmt-ui/views/stats/statistics.h"
#include "protocols/mqtt/topic.h"
#include "tests/support/admission.h"
#include "tests/unit/mgmt-ui/cli/cli_fixture.h"

namespace coney::management::mqtt_operators {
namespace {

namespace json = boost::json;
using testing::HasSubstr;
using testing::Not;

// A page has the matches among two topics, so some pages are empty.
struct StateInMemory final : MqttState {
  void list_sessions(const std::string& /*vhost*/,
                     Then<std::vector<SessionSummary>> then) override {
    ++questions;
    then(is_reachable ? std::optional(sessions) : std::nullopt);
  }
  void list_retained(const std::string& /*vhost*/, const std::string& parent,
                     Then<std::vector<RetainedBranch>> then) override {
    ++questions;
    asked_parent = parent;
    then(std::vector<RetainedBranch>{{"hall", true, 3, 90}, {"kitchen", false, 1, 30}});
  }
  void find_retained(const RetainedQuery& query, Then<RetainedPage> then) override {
    RetainedPage page;
    auto at = retained.lower_bound(query.from);
    for (int left = 2; left != 0 && at != retained.end(); --left, ++at) {
      if (mqtt::matches(query.filter, at->first)) page.messages.push_back({at->first, at->second});
    }
    if (at != retained.end()) page.next = at->first;
    then(std::move(page));
  }
  void delete_retained(const std::string& /*vhost*/, const std::string& topic,
                       std::function<void(bool)> then) override {
    if (is_reachable) retained.erase(topic);
    then(is_reachable);
  }

  std::vector<SessionSummary> sessions;
  std::map<std::string, MessageRef> retained;
  std::string asked_parent;
  bool is_reachable = true;
  int questions = 0;
};

class MqttOperatorsTest : public cli::CliTest {
 protected:
  MqttOperatorsTest() {
    peer_ = {"127.0.0.1"};
    changeable_config().mqtt.is_on = true;
    statistics_.look_up_queues_in(directory_.catalog());
    for (const std::string_view name : {kMqttSessionsQueue, kMqttRetainedQueue}) {
      declare({.vhost = "/", .name = std::string(name), .type = "quorum", .durable = true});
      tell(QueueUpdate{queue(name).id, queue(name).record, {.publish = 9}, {.messages_ready = 9}});
    }
  }

  const CatalogQueue& queue(std::string_view name) const {
    return *directory_.find_vhost("/")->find_queue(name);
  }
  void declare(const QueueRecord& record, ConnectionId owner = {}) {
    execute_now(DeclareQueue{record, ShardId{0}, owner});
  }
  void tell(const StatsEvent& event) { statistics_.take({&event, 1}); }

  ConnectionId connect(const std::string& client_id, ClientProtocol protocol,
                       bool is_websocket = false) {
    const ConnectionId id{ShardId{0}, ++connections_, 1};
    auto properties = std::make_shared<amqp::Table>();
    if (is_mqtt(protocol)) properties->set("client_id", amqp::Value::text(client_id));
    tell(ConnectionOpened{id, std::make_shared<ConnectionFacts>(ConnectionFacts{
                                  .name = "from-" + client_id,
                                  .user = "guest",
                                  .vhost = "/",
                                  .client_properties = std::move(properties),
                                  .protocol = protocol,
                                  .is_websocket = is_websocket,
                                  .session_id = is_stomp(protocol) ? "session-1" : ""})});
    tell(ChannelOpened{{id, 1}});
    if (is_mqtt(protocol))
      state_.sessions.push_back({.client_id = client_id, .is_connected = true});
    return id;
  }

  // Without a connection, the session is offline.
  const CatalogQueue& subscribe(const std::string& client_id, const std::string& filter,
                                std::uint8_t qos, ConnectionId connection = {}) {
    const std::string name = subscription_queue_name(client_id, qos), key = mqtt::key_of(filter);
    declare({.vhost = "/", .name = name, .durable = true, .exclusive = connection.valid()},
            connection);
    execute_now(Bind{{"/", "amq.topic", DestinationKind::kQueue, name, key,
                      binding_arguments(filter, key, {.qos = qos}, mqtt::Version::k5)},
                     "guest",
                     connection});
    if (connection.valid()) {
      tell(ConsumerOpened{
          {connection, 1, qos + 1U},
          std::make_shared<ConsumerFacts>(ConsumerFacts{
              .tag = "mqtt", .queue = queue(name).id, .queue_name = name, .vhost = "/"})});
    }
    return queue(name);
  }

  void retain(const std::string& topic, const std::string& body = "on") {
    Faults faults;
    MessageBuilder builder("amq.topic", mqtt::key_of(topic),
                           header_from_json({}, body.size(), "", faults), body.size(), true, "");
    builder.append(body);
    state_.retained[topic] = with_trailer(*builder.finish(), {.is_from_mqtt = true, .qos = 1});
  }

  void act_with_topics(const std::string& write, const std::string& read) {
    add_user("ann", {"management"});
    allow("ann", "/");
    execute_now(SetTopicPermissions{{"ann", "/", "amq.topic", write, read}});
    as("ann");
  }

  // The values of one field in a list, as JSON.
  static std::string each(const json::value& rows, std::string_view field) {
    json::array values;
    for (const json::value& row : rows.as_array()) values.push_back(row.at(field));
    return json::serialize(values);
  }

  std::string metrics(std::string target = "/metrics") {
    auto admitted = admit_at_once(metrics_, {.target = std::move(target)});
    std::string text;
    metrics_.carry_out(std::get<Api::Admitted>(std::move(admitted)), [&](Answer answer) {
      complete(answer);
      text = answer.body;
    });
    return text;
  }

  const Components* components() const override { return &components_; }
  const Statistics& statistics() const override { return statistics_; }
  MqttState* mqtt_state() override { return &state_; }
  void audit(const AuditEvent& event) const override {
    if (event.kind == "retained_message") audited_.push_back(event);
  }

  Millisecond time_ = 1'700'000'000'000;
  Statistics statistics_{[this] { return time_; }, [] { return NodeSample{}; }};
  StateInMemory state_;
  mutable std::vector<AuditEvent> audited_;
  std::uint32_t connections_ = 0;
  Components components_;
  Api metrics_{directory_, services(), metrics_routes()};
};

// ---- RabbitMQ's routes and commands ----

TEST_F(MqttOperatorsTest, ConnectionsNameTheirProtocolAndOnlyStompHasAChannel) {
  connect("a", ClientProtocol::kMqtt311);
  connect("b", ClientProtocol::kMqtt5, true);
  connect("c", ClientProtocol::kStomp12);
  EXPECT_EQ(each(body_of("/api/connections"), "protocol"),
            R"(["MQTT 3-1-1","Web MQTT 5-0","STOMP 1.2"])");
  EXPECT_EQ(each(body_of("/api/channels"), "name"), R"x(["from-c (1)"])x");
  EXPECT_EQ(get("/api/channels/from-a%20(1)").status, 404U);
  EXPECT_EQ(get("/api/connections/from-a/channels").body, "[]");
  tell(ConnectionClosed{{ShardId{0}, 1, 1}, {}});
  const json::value overview = body_of("/api/overview");
  EXPECT_EQ(overview.at("object_totals").at("channels"), 1);
  EXPECT_EQ(overview.at("churn_rates").at("channel_created"), 1);
  EXPECT_EQ(overview.at("churn_rates").at("channel_closed"), 0);
}

TEST_F(MqttOperatorsTest, EachProtocolHasItsCommand) {
  connect("a", ClientProtocol::kMqtt31);
  connect("b", ClientProtocol::kMqtt5, true);
  connect("c", ClientProtocol::kStomp12);
  connect("d", ClientProtocol::kAmqp091);
  EXPECT_EQ(output_of("coneyctl list_connections name"), "name\nfrom-d\n");
  EXPECT_EQ(output_of("coneyctl list_mqtt_connections"), "client_id\tconn_name\na\tfrom-a\n");
  EXPECT_EQ(output_of("coneyctl list_mqtt_connections -s protocol clean_sess"),
            "{'MQTT',{3,1,0}}\ttrue\n");
  EXPECT_EQ(output_of("coneyctl list_web_mqtt_connections -s client_id protocol"),
            "b\t{'Web MQTT',{5,0}}\n");
  EXPECT_EQ(output_of("coneyctl list_stomp_connections"),
            "session_id\tconn_name\n\"session-1\"\tfrom-c\n");
  EXPECT_THAT(output_of("coneyctl list_stomp_connections --verbose"), HasSubstr("\tauth_login\t"));
  EXPECT_THAT(run("coneyctl list_mqtt_connections colour").errors, HasSubstr("are not supported"));
}

TEST_F(MqttOperatorsTest, AQos0QueueHasItsOwnTypeAndNoListedConsumer) {
  const ConnectionId client = connect("a", ClientProtocol::kMqtt5);
  subscribe("a", "x", 0, client);
  subscribe("a", "y", 1, client);
  EXPECT_EQ(each(body_of("/api/queues"), "type"), R"(["rabbit_mqtt_qos0_queue","classic"])");
  EXPECT_EQ(each(body_of("/api/queues?type=classic"), "name"), R"(["mqtt-subscription-aqos1"])");
  EXPECT_EQ(output_of("coneyctl list_queues -s type"), "MQTT QoS 0\nclassic\n");
  const json::value consumers = body_of("/api/consumers");
  ASSERT_EQ(consumers.as_array().size(), 1U);
  EXPECT_EQ(consumers.at(0).at("channel_details").at("name"), "");
  EXPECT_EQ(consumers.at(0).at("channel_details").at("number"), 0);
}

TEST_F(MqttOperatorsTest, ListenersAreFoundByTheirUsualSpellings) {
  listeners_ = {{"mqtt", "::", 1883}, {"https/web-stomp", "::", 15673}};
  const std::string check = "/api/health/checks/protocol-listener/";
  for (const char* name : {"mqtt", "mqtt3.1.1", "web_stomp%2Btls", "https%2Fweb-stomp"})
    EXPECT_EQ(get(check + name).status, 200U) << name;
  for (const char* name : {"mqtts", "web-mqtt", "web-stomp", "stomp"})
    EXPECT_EQ(get(check + name).status, 503U) << name;
  EXPECT_EQ(get("/api/health/checks/ready-to-serve-clients").status, 200U);
  EXPECT_EQ(each(body_of("/api/overview").at("listeners"), "tls"), "[false,true]");
  EXPECT_EQ(run("coneyctl check_protocol_listener mqtt311").code, cli::ExitCode::kOk);
  EXPECT_THAT(output_of("coneyctl listeners"), HasSubstr("protocol: mqtt, purpose: MQTT\n"));
}

// ---- the internal queues ----

TEST_F(MqttOperatorsTest, TheInternalQueuesAreInNoListAndNoTotal) {
  EXPECT_EQ(get("/api/queues").body, "[]");
  EXPECT_EQ(get("/api/bindings").body, "[]");
  const json::value overview = body_of("/api/overview");
  EXPECT_EQ(overview.at("object_totals").at("queues"), 0);
  EXPECT_EQ(overview.at("queue_totals").at("messages"), 0);
  EXPECT_THAT(metrics(), HasSubstr("\nrabbitmq_queue_messages 0\n"));
  EXPECT_THAT(metrics("/metrics/per-object"), Not(HasSubstr("amq.mqtt")));
  const QueueFlows flows = statistics_.tables().take_flows();
  EXPECT_TRUE(sample_cluster(directory_.catalog(), statistics_, flows, {}, {0, 5}).queues.empty());
  EXPECT_EQ(body_of("/api/queues/%2F/amq.mqtt.retained").at("internal"), true);
}

TEST_F(MqttOperatorsTest, NotEvenTheLocalUserTouchesTheMessagesOfTheInternalQueues) {
  peer_ = {.address = "", .local_user = "root"};
  declare({.vhost = "/", .name = "q", .durable = true});
  const std::string usual = "/api/queues/%2F/amq.mqtt.retained";
  const std::string own = "/api/coney/queues/%2F/amq.mqtt.retained";
  for (const Answer& answer :
       {post(usual + "/get", R"({"count":1,"ackmode":"ack_requeue_false","encoding":"auto"})"),
        remove(usual + "/contents"), get(own + "/browse"), get(own + "/dead-letters"),
        remove(own + "/messages"), post(own + "/pause"),
        post(own + "/move", R"({"destination_queue":"q"})"),
        post("/api/coney/queues/%2F/q/move", R"({"destination_queue":"amq.mqtt.retained"})"),
        post("/api/bindings/%2F/e/amq.topic/q/amq.mqtt.retained", R"({"routing_key":"#"})")})
    EXPECT_EQ(answer.status, 401U) << answer.body;
  post(
      "/api/exchanges/%2F/amq.default/publish",
      R"({"routing_key":"amq.mqtt.retained","payload":"","payload_encoding":"string","properties":{}})");
  EXPECT_TRUE(asked_.empty() && published_.empty());
}

TEST_F(MqttOperatorsTest, OnlyAnAdministratorDeletesAnInternalQueue) {
  act_with_topics(".*", ".*");
  EXPECT_EQ(remove("/api/queues/%2F/amq.mqtt.retained").status, 401U);
  as_guest();
  EXPECT_EQ(remove("/api/queues/%2F/amq.mqtt.retained").status, 204U);
}

TEST_F(MqttOperatorsTest, TheQueueOfADelayedWillIsNotExported) {
  QueueRecord will{.vhost = "/", .name = will_queue_name("a"), .durable = true};
  will.arguments.set("x-expires", amqp::Value::int64(60'000));
  declare(will);
  declare({.vhost = "/", .name = "mqtt-will-archive", .durable = true});
  for (const char* target : {"/api/definitions", "/api/definitions/%2F"})
    EXPECT_EQ(each(body_of(target).at("queues"), "name"), R"(["mqtt-will-archive"])");
}

// ---- metrics and findings ----

TEST_F(MqttOperatorsTest, EachVersionHasItsSeriesAndStompCountsAsAmqp) {
  const ConnectionId client = connect("a", ClientProtocol::kMqtt5);
  const CatalogQueue& own = subscribe("a", "x", 0, client);
  tell(ChannelUpdate{{client, 1}, {.publish = 7, .routed = 14}, {.consumers = 1}});
  tell(ChannelUpdate{{connect("b", ClientProtocol::kStomp12), 1}, {.publish = 2, .routed = 1}, {}});
  tell(TrafficUpdate{{client, 1}, {}, {{own.id, {.deliver_no_ack = 4}}}});
  tell(QueueUpdate{own.id, own.record, {10, {.deliver_no_ack = 4}}, {.messages_ready = 1}});
  ShardUpdate shard;
  shard.counters.count_messages(ClientProtocol::kMqtt5, 10, 7);
  shard.counters.count_messages(ClientProtocol::kStomp12, 10, 2);
  tell(shard);
  const std::string text = metrics();
  for (
      const std::string line :
      {R"(global_messages_received_total{protocol="mqtt50"} 7)",
       R"(global_messages_received_total{protocol="mqtt311"} 0)",
       R"(global_messages_received_total{protocol="amqp091"} 2)",
       R"(global_messages_routed_total{protocol="mqtt50"} 14)",
       R"(global_messages_routed_total{protocol="amqp091"} 1)",
       R"(global_publishers{protocol="amqp091"} 1)", R"(global_consumers{protocol="mqtt50"} 1)",
       R"(global_consumers{protocol="amqp091"} 0)",
       R"(global_messages_delivered_total{protocol="mqtt50",queue_type="rabbit_mqtt_qos0_queue"} 4)",
       R"(global_messages_delivered_total{protocol="amqp091",queue_type="rabbit_classic_queue"} 0)",
       R"(global_messages_dead_lettered_maxlen_total{queue_type="rabbit_mqtt_qos0_queue",dead_letter_strategy="disabled"} 5)",
       R"(message_size_bytes_sum{protocol="mqtt50"} 70)",
       R"(message_size_bytes_sum{protocol="amqp091"} 20)"})
    EXPECT_THAT(text, HasSubstr("\nrabbitmq_" + line + "\n"));
}

TEST_F(MqttOperatorsTest, ABrokerWithoutMqttHasNoSeriesForIt) {
  changeable_config().mqtt.is_on = false;
  EXPECT_THAT(metrics(), Not(HasSubstr("mqtt")));
}

TEST_F(MqttOperatorsTest, OfflineSessionsRaiseNoFindingAndHideNone) {
  for (int n = 0; n != 101; ++n) {
    const CatalogQueue& own = subscribe("device" + std::to_string(n), "x", 1);
    tell(QueueUpdate{own.id, own.record, {}, {.messages_ready = 9000}});
  }
  declare({.vhost = "/", .name = "forgotten", .durable = true});
  tell(QueueUpdate{queue("forgotten").id, queue("forgotten").record, {}, {.messages_ready = 2000}});
  findings::add_watches(components_, services(), directory_.catalog());
  components_.tick();
  time_ += 60'000;
  components_.tick();
  const json::value found = body_of("/api/coney/findings");
  EXPECT_EQ(each(found.at("findings"), "name"), R"(["forgotten"])");
  EXPECT_EQ(found.at("queues"), 102);
}

TEST_F(MqttOperatorsTest, AStompTopicWithoutSubscribersIsNotRecordedAsUnroutable) {
  const ChannelId channel{connect("a", ClientProtocol::kStomp12), 1};
  tell(UnroutableUpdate{channel, {"amq.topic", "news", 0, 1}});
  tell(UnroutableUpdate{channel, {"amq.direct", "typo", 0, 1}});
  EXPECT_EQ(each(body_of("/api/coney/unroutable"), "routing_key"), R"(["typo"])");
}

TEST_F(MqttOperatorsTest, AmongManyClientsEachKeepsOnlyTheSamplesForItsRate) {
  for (std::size_t n = 0; n != StatsTables::kMostLongHistories; ++n)
    connect(std::to_string(n), ClientProtocol::kMqtt5);
  const ConnectionId client = connect("late", ClientProtocol::kMqtt5);
  const std::size_t before = statistics_.tables().budget().used();
  for (std::uint64_t second = 1; second != 300; ++second, time_ += 1000) {
    tell(ConnectionUpdate{client, {.recv_oct = 10 * second}});
    tell(ChannelUpdate{{client, 1}, {.publish = second}, {}});
  }
  EXPECT_LT(statistics_.tables().budget().used() - before, 100U);
  EXPECT_EQ(body_of("/api/connections/from-late").at("recv_oct_details").at("rate"), 10.0);
}

// ---- clients ----

class MqttClientsTest : public MqttOperatorsTest {
 protected:
  MqttClientsTest() {
    state_.sessions.push_back(
        {.client_id = "away", .expiry = UINT32_MAX, .shared_filters = {"$share/g/jobs"}});
    const CatalogQueue& own = subscribe("away", "v1.2/+", 2);
    tell(QueueUpdate{own.id, own.record, {}, {.messages_ready = 12}});
    subscribe("here", "news/#", 0, connect("here", ClientProtocol::kMqtt311));
    state_.sessions.back().will_topic = "gone";
  }
  std::string found_by(const std::string& query) {
    return each(body_of("/api/coney/mqtt/clients?page=1&" + query).at("items"), "client_id");
  }
};

TEST_F(MqttClientsTest, ASessionHasItsFiltersAndItsBacklog) {
  const json::value away = body_of("/api/coney/mqtt/clients/%2F/away");
  EXPECT_EQ(away.at("state"), "offline");
  EXPECT_EQ(away.at("messages_ready"), 12);
  EXPECT_TRUE(away.at("session_expiry").is_null());
  EXPECT_EQ(each(away.at("subscriptions"), "filter"), R"(["$share/g/jobs","v1.2/+"])");
  EXPECT_EQ(away.at("subscriptions").at(1).at("qos"), 2);
  EXPECT_EQ(get("/api/coney/mqtt/clients/%2F/nobody").status, 404U);
  EXPECT_EQ(output_of("coneyctl list_mqtt_clients -s"),
            "away\toffline\t2\t12\nhere\tonline\t1\t0\n");
}

TEST_F(MqttClientsTest, TheListIsSearchedSortedAndFiltered) {
  EXPECT_EQ(found_by("sort=messages_ready"), R"(["here","away"])");
  EXPECT_EQ(found_by("name=news/"), R"(["here"])");
  EXPECT_EQ(found_by("name=AWA"), R"(["away"])");
  EXPECT_EQ(found_by("state=offline"), R"(["away"])");
  EXPECT_EQ(get("/api/coney/mqtt/clients?state=asleep").status, 400U);
}

TEST_F(MqttClientsTest, OthersSeeNeitherTheConnectionNorTheWill) {
  const std::string path = "/api/coney/mqtt/clients/%2F/here";
  EXPECT_EQ(body_of(path).at("connection").at("protocol"), "MQTT 3-1-1");
  EXPECT_EQ(body_of(path).at("will_topic"), "gone");
  act_with_topics(".*", ".*");
  const json::object seen = body_of(path).as_object();
  EXPECT_FALSE(seen.contains("connection") || seen.contains("will_topic"));
  add_user("stranger", {"management"});
  as("stranger");
  EXPECT_EQ(found_by(""), "[]");
  EXPECT_EQ(get(path).status, 404U);
}

TEST_F(MqttClientsTest, WithoutAMajorityOnlyTheConnectionsAreListed) {
  state_.is_reachable = false;
  EXPECT_EQ(get("/api/coney/mqtt/clients").status, 503U);
  EXPECT_EQ(output_of("coneyctl list_mqtt_connections -s client_id"), "here\n");
}

TEST_F(MqttOperatorsTest, CleanSessionsAreListedWithoutTheQueueForSessions) {
  ASSERT_EQ(remove("/api/queues/%2F/amq.mqtt.sessions").status, 204U);
  connect("a", ClientProtocol::kMqtt5);
  EXPECT_EQ(each(body_of("/api/coney/mqtt/clients"), "client_id"), R"(["a"])");
}

TEST_F(MqttOperatorsTest, LookingAtAVhostWithoutMqttStartsNoStore) {
  put("/api/vhosts/plain");
  allow("guest", "plain");
  EXPECT_EQ(get("/api/coney/mqtt/clients/plain").body, "[]");
  EXPECT_EQ(get("/api/coney/mqtt/retained/plain").body, "[]");
  EXPECT_EQ(state_.questions, 0);
}

// ---- retained messages ----

class RetainedRoutesTest : public MqttOperatorsTest {
 protected:
  RetainedRoutesTest() {
    for (const char* topic : {"car/a", "car/b", "home/door", "home/hall/lamp", "home/lock"})
      retain(topic);
  }
  static std::string matching(std::string_view filter) {
    return "/api/coney/mqtt/retained/%2F/messages?filter=" + percent_encode(filter);
  }
};

TEST_F(RetainedRoutesTest, TheTreeIsListedALevelAtATime) {
  EXPECT_EQ(each(body_of("/api/coney/mqtt/retained/%2F?parent=home/"), "topic"),
            R"(["home/hall","home/kitchen"])");
  EXPECT_EQ(state_.asked_parent, "home/");
  for (const std::string parent : {"home", "%2B/", "%23/"})
    EXPECT_EQ(get("/api/coney/mqtt/retained/%2F?parent=" + parent).status, 400U) << parent;
}

TEST_F(RetainedRoutesTest, ReadingSkipsEmptyPagesAndCutsBetweenCharacters) {
  retain("home/lock", "aä");
  const json::value message = body_of(matching("home/lock") + "&truncate=2").at("messages").at(0);
  EXPECT_EQ(message.at("payload"), "a");
  EXPECT_EQ(message.at("payload_truncated"), true);
  EXPECT_EQ(output_of("coneyctl list_retained_messages -s home/+"),
            "home/door\t1\t2\tstring\ton\nhome/lock\t1\t3\tstring\taä\n");
  for (const char* filter : {"", "a/#/b", "$share/g/a"}) {
    EXPECT_EQ(get(matching(filter)).status, 400U) << filter;
    EXPECT_EQ(remove(matching(filter)).status, 400U) << filter;
  }
}

TEST_F(RetainedRoutesTest, ReadingNeedsTheRightsOfASubscription) {
  act_with_topics("^$", "^home\\.");
  EXPECT_EQ(get(matching("home/#")).status, 200U);
  EXPECT_EQ(get("/api/coney/mqtt/retained/%2F?parent=home/").status, 200U);
  EXPECT_EQ(get(matching("car/a")).status, 401U);
  EXPECT_EQ(get(matching("#")).status, 401U);
  EXPECT_EQ(get("/api/coney/mqtt/retained/%2F").status, 401U);
  execute_now(SetPermissions{{"ann", "/", ".*", ".*", "^mqtt-"}});
  EXPECT_EQ(get(matching("home/door")).status, 401U);
}

TEST_F(RetainedRoutesTest, DeletingNeedsTheRightToPublishEachTopicAndIsAudited) {
  act_with_topics("^home\\.(door|hall)", "^home\\.");
  EXPECT_EQ(remove(matching("home/lock")).status, 401U);
  EXPECT_EQ(remove(matching("#")).status, 401U);
  EXPECT_TRUE(audited_.empty());
  EXPECT_EQ(remove(matching("home/#")).body, R"({"deleted":2,"refused":1})");
  EXPECT_EQ(state_.retained.size(), 3U);
  EXPECT_TRUE(state_.retained.contains("home/lock"));
  ASSERT_EQ(audited_.size(), 1U);
  EXPECT_EQ(audited_[0].name, "home/#");
  EXPECT_EQ(audited_[0].messages, 2U);
  EXPECT_EQ(audited_[0].actor->user, "ann");
}

TEST_F(RetainedRoutesTest, ADeletionWithoutAnAnswerIsAuditedAsUnconfirmed) {
  EXPECT_EQ(output_of("coneyctl delete_retained_messages car/+"), "Deleted 2 retained messages\n");
  state_.is_reachable = false;
  EXPECT_EQ(remove(matching("home/door")).status, 503U);
  ASSERT_EQ(audited_.size(), 2U);
  EXPECT_FALSE(audited_[1].is_confirmed);
}

}  // namespace
}  // namespace coney::management::mqtt_operators
