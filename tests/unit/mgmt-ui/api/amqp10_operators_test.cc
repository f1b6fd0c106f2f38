// What operators see of AMQP 1.0 in the API, the metrics, the findings and the commands.

#include <gmock/gmock.h>

#include "mgmt-ui/features/findings/watches.h"
#include "mgmt-ui/rabbitmq/prometheus/metrics.h"
#include "mgmt-ui/views/cluster/shared_statistics.h"
#include "mgmt-ui/views/services/listener_names.h"
#include "mgmt-ui/views/stats/statistics.h"
#include "protocols/amqp10/writer.h"
#include "tests/support/admission.h"
#include "tests/unit/mgmt-ui/cli/cli_fixture.h"

namespace coney::management::amqp10_operators {
namespace {

namespace json = boost::json;
using testing::HasSubstr;
using testing::Not;

class Amqp10OperatorsTest : public cli::CliTest {
 protected:
  Amqp10OperatorsTest() {
    peer_ = {"127.0.0.1"};
    statistics_.look_up_queues_in(directory_.catalog());
    execute_now(DeclareQueue{
        {.vhost = "/", .name = "orders", .type = "classic", .durable = true}, ShardId{0}, {}});
  }

  const CatalogQueue& orders() const { return *directory_.find_vhost("/")->find_queue("orders"); }
  void tell(const StatsEvent& event) {
    statistics_.take({&event, 1});
    shared_.news_of({&event, 1});
  }
  void tell_queue(QueueCounters counters, QueueGauges gauges) {
    tell(QueueUpdate{orders().id, orders().record, counters, std::move(gauges)});
  }

  // Returns the connection's only channel.
  ChannelId connect(const std::string& name, ClientProtocol protocol = ClientProtocol::kAmqp10) {
    const ConnectionId id{ShardId{0}, ++connections_, 1};
    const bool has_container = protocol == ClientProtocol::kAmqp10;
    tell(ConnectionOpened{id, std::make_shared<ConnectionFacts>(ConnectionFacts{
                                  .name = name,
                                  .user = "guest",
                                  .vhost = "/",
                                  .protocol = protocol,
                                  .container_id = has_container ? "box-" + name : ""})});
    tell(ChannelOpened{{id, 1}});
    return {id, 1};
  }
  void consume(ChannelId channel, ConsumerNumber number) {
    tell(ConsumerOpened{
        {channel.connection, channel.number, number},
        std::make_shared<ConsumerFacts>(ConsumerFacts{
            .tag = "out", .queue = orders().id, .queue_name = "orders", .vhost = "/"})});
  }
  json::value filters_shown_for(const std::string& filters) {
    tell(SessionUpdate{connect("a"), {.outgoing = {{.filters = filters}}}});
    return body_of("/api/connections/a/sessions").at_pointer("/0/outgoing_links/0/filter");
  }

  void expect_metrics(std::initializer_list<std::string> lines) {
    auto admitted = admit_at_once(metrics_, {.target = "/metrics"});
    std::string text;
    metrics_.carry_out(std::get<Api::Admitted>(std::move(admitted)), [&](Answer answer) {
      complete(answer);
      text = answer.body;
    });
    for (const std::string& line : lines)
      EXPECT_NE(text.find("\nrabbitmq_" + line + "\n"), std::string::npos) << line;
  }

  const Components* components() const override { return &components_; }
  const Statistics& statistics() const override { return statistics_; }

  Millisecond time_ = 1'700'000'000'000;
  Statistics statistics_{[this] { return time_; }, [] { return NodeSample{}; }};
  SharedStatistics shared_{NodeNumber{1}, statistics_, directory_.catalog()};
  std::uint32_t connections_ = 0;
  Components components_;
  Api metrics_{directory_, services(), metrics_routes()};
};

TEST_F(Amqp10OperatorsTest, OnlyAConnectionOfAmqp10HasAContainerIdAndSessions) {
  connect("a");
  connect("b", ClientProtocol::kAmqp091);
  EXPECT_EQ(body_of("/api/connections?columns=protocol,container_id"), json::parse(R"([
      {"protocol": "AMQP 1-0", "container_id": "box-a"}, {"protocol": "AMQP 0-9-1"}])"));
  EXPECT_EQ(body_of("/api/connections?page=1&name=box").at("filtered_count"), 1);
  EXPECT_EQ(get("/api/connections/b/sessions").status, 400U);
  EXPECT_EQ(get("/api/connections/c/sessions").status, 404U);
  EXPECT_EQ(plugin_listener_named("amqp1.0"), "amqp");
}

TEST_F(Amqp10OperatorsTest, ASessionHasTheFieldsOfRabbitMq) {
  const LinkState in{0, "in", "", "", "", 2, 3, 167, 4096, 1};
  const LinkState out{1, "out", "/queues/orders", "orders", "", 1, 9, 4};
  tell(SessionUpdate{connect("a"), {0, 255, 3, 397, 9, 91, 100, 2, {in}, {out}}});
  EXPECT_EQ(body_of("/api/connections/a/sessions"), json::parse(R"json([{
      "channel_number": 0, "channel_name": "a (1)", "handle_max": 255, "next_incoming_id": 3,
      "incoming_window": 397, "next_outgoing_id": 9, "remote_incoming_window": 91,
      "remote_outgoing_window": 100, "outgoing_unsettled_deliveries": 2,
      "incoming_links": [{
        "handle": 0, "link_name": "in", "target_address": null, "snd_settle_mode": "mixed",
        "delivery_count": 3, "credit": 167, "max_message_size": 4096, "unconfirmed_messages": 1}],
      "outgoing_links": [{
        "handle": 1, "link_name": "out", "source_address": "/queues/orders", "queue_name": "orders",
        "send_settled": true, "delivery_count": 9, "credit": 4, "max_message_size": "unlimited",
        "filter": [], "consumer_timeout": false}]}])json"));
}

TEST_F(Amqp10OperatorsTest, FiltersAreShownWhateverBytesTheyHave) {
  std::string filters;
  amqp10::Writer writer(filters);
  const auto all = writer.begin();
  writer.symbol("f");
  writer.descriptor(0x174);
  const auto properties = writer.begin();
  writer.string("bytes");
  writer.binary("\xff");
  writer.string("real");
  writer.float64(std::numeric_limits<double>::infinity());
  writer.end_map(properties);
  writer.symbol("rabbitmq:stream-offset-spec");
  writer.string("first");
  writer.end_map(all);
  EXPECT_EQ(filters_shown_for(filters), json::parse(R"([
      {"name": "f", "descriptor": 372,
       "value": [{"key": "bytes", "value": "/w=="}, {"key": "real", "value": null}]},
      {"name": "rabbitmq:stream-offset-spec", "descriptor": null, "value": "first"}])"));
  EXPECT_EQ(filters_shown_for("\xc1\x02\xfe\xff"), json::array());
}

TEST_F(Amqp10OperatorsTest, OnlyItsUserAndMonitoringSeeTheSessionsOfAConnection) {
  tell(SessionUpdate{connect("a"), {}});
  add_user("ann", {"management"});
  allow("ann", "/");
  add_user("max", {"monitoring"});
  as("ann");
  EXPECT_EQ(get("/api/connections/a/sessions").status, 401U);
  as("max");
  EXPECT_EQ(body_of("/api/connections/a/sessions").as_array().size(), 1U);
}

TEST_F(Amqp10OperatorsTest, AConsumerLeadsToItsSessionAndHasItsLinksCredit) {
  const ChannelId session = connect("a");
  consume(session, 1);
  consume(session, 2);
  tell(SessionUpdate{session,
                     {.remote_incoming_window = 1,
                      .outgoing = {{.credit = 5, .consumer = 2}, {.consumer = 1}, {.credit = 9}}}});
  tell_queue({}, {.consumers = 2});
  const json::value queue = body_of("/api/queues/%2F/orders");
  EXPECT_EQ(queue.at("link_consumers"), 2);
  EXPECT_EQ(queue.at("link_consumers_without_credit"), 1);
  EXPECT_EQ(queue.at_pointer("/consumer_details/0/link_credit"), 0);
  EXPECT_EQ(queue.at_pointer("/consumer_details/1/link_credit"), 5);
  EXPECT_EQ(queue.at_pointer("/consumer_details/1/channel_details/container_id"), "box-a");
  EXPECT_EQ(queue.at_pointer("/consumer_details/1/channel_details/name"), "a (1)");
  EXPECT_EQ(get("/api/channels/a%20(1)").status, 200U);
}

TEST_F(Amqp10OperatorsTest, ANodeThatComesLaterLearnsTheSessions) {
  const ChannelId session = connect("a");
  tell(SessionUpdate{session, {.incoming_window = 7}});
  tell(ChannelUpdate{session, {.publish = 1}, {}});
  Statistics later;
  SharedStatistics receiver(NodeNumber{2}, later, directory_.catalog());
  for (const std::string& part : shared_.state()) receiver.take_state(part);
  const ChannelStats* learnt = later.tables().find_channel("a (1)");
  ASSERT_TRUE(learnt && learnt->session);
  EXPECT_EQ(learnt->session->incoming_window, 7U);
  EXPECT_EQ(learnt->counts[kPublish], 1U);
}

TEST_F(Amqp10OperatorsTest, AFindingBlamesCreditOrTheWindowAndNotPrefetch) {
  const ChannelId session = connect("a");
  consume(session, 1);
  time_ += 3'600'000;
  tell_queue({}, {.messages_ready = 5, .oldest_ready_at = time_ - 3'600'000, .consumers = 1});
  findings::add_watches(components_, services(), directory_.catalog());
  components_.tick();
  const auto advice_with = [&](std::uint32_t credit, std::uint32_t window) {
    tell(SessionUpdate{
        session,
        {.remote_incoming_window = window, .outgoing = {{.credit = credit, .consumer = 1}}}});
    return json::serialize(body_of("/api/coney/findings").at_pointer("/findings/0/fix"));
  };
  EXPECT_THAT(advice_with(0, 10), HasSubstr("grant no link credit"));
  EXPECT_THAT(advice_with(10, 0), HasSubstr("session windows are closed"));
  EXPECT_THAT(advice_with(10, 10), Not(HasSubstr("no link credit")));
}

TEST_F(Amqp10OperatorsTest, MetricsKeepTheTwoVersionsOfAmqpApart) {
  const ChannelId channel = connect("b", ClientProtocol::kAmqp091);
  tell_queue({.deliveries = {.deliver = 10}}, {});
  tell(TrafficUpdate{channel, {}, {{orders().id, {.deliver = 10}}}});
  const ChannelId session = connect("a");
  consume(session, 1);
  tell(SessionUpdate{session, {.incoming = {{}, {.address = "/management"}, {.address = "q"}}}});
  tell(ChannelUpdate{session, {.publish = 7, .confirm = 6, .routed = 14}, {.confirm = true}});
  tell(ChannelUpdate{channel, {.publish = 2, .routed = 1}, {}});
  tell_queue({.deliveries = {.deliver = 15}}, {});
  tell(TrafficUpdate{session, {}, {{orders().id, {.deliver = 4}}}});
  tell(TrafficUpdate{channel, {}, {{orders().id, {.deliver = 1}}}});
  ShardUpdate shard;
  shard.counters.count_messages(ClientProtocol::kAmqp10, 10, 7);
  shard.counters.count_messages(ClientProtocol::kAmqp091, 10, 2);
  tell(shard);
  const std::string delivered = R"(global_messages_delivered_total{protocol=")";
  expect_metrics(
      {R"(global_messages_received_total{protocol="amqp10"} 7)",
       R"(global_messages_received_total{protocol="amqp091"} 2)",
       R"(global_messages_confirmed_total{protocol="amqp10"} 6)",
       R"(global_messages_received_confirm_total{protocol="amqp091"} 0)",
       R"(global_messages_routed_total{protocol="amqp10"} 14)",
       R"(global_messages_routed_total{protocol="amqp091"} 1)",
       R"(global_publishers{protocol="amqp10"} 2)", R"(global_publishers{protocol="amqp091"} 1)",
       R"(global_consumers{protocol="amqp10"} 1)", R"(global_consumers{protocol="amqp091"} 0)",
       delivered + R"(amqp10",queue_type="rabbit_classic_queue"} 4)",
       delivered + R"(amqp091",queue_type="rabbit_classic_queue"} 11)",
       R"(message_size_bytes_sum{protocol="amqp10"} 70)",
       R"(message_size_bytes_sum{protocol="amqp091"} 20)"});
  EXPECT_EQ(body_of("/api/overview").at_pointer("/message_stats/publish"), 9);
}

TEST_F(Amqp10OperatorsTest, ListConnectionsShowsTheContainerId) {
  connect("a");
  connect("b", ClientProtocol::kAmqp091);
  EXPECT_EQ(output_of("coneyctl list_connections -s name container_id protocol"),
            "a\tbox-a\t{1, 0}\nb\t\t{0,9,1}\n");
}

TEST_F(Amqp10OperatorsTest, TheListOfDeprecatedFeaturesFollowsTheKeyForOldAddresses) {
  const std::string target = "/api/deprecated-features?columns=name,state";
  EXPECT_EQ(body_of(target).at_pointer("/0/state"), "permitted");
  changeable_config().amqp10.permits_old_addresses = false;
  EXPECT_EQ(body_of(target).at(0), json::parse(R"({"name":"amqp_address_v1","state":"denied"})"));
}

}  // namespace
}  // namespace coney::management::amqp10_operators
