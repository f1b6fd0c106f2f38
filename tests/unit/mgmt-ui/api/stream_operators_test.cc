// What operators see of the stream protocol in the API, the metrics and the commands.

#include <gmock/gmock.h>

#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/rabbitmq/prometheus/metrics.h"
#include "mgmt-ui/views/cluster/shared_statistics.h"
#include "mgmt-ui/views/stats/statistics.h"
#include "tests/support/admission.h"
#include "tests/unit/mgmt-ui/cli/cli_fixture.h"

namespace coney::management::stream_operators {
namespace {

namespace json = boost::json;
using cli::ExitCode;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kDetails = "/api/coney/streams/%2F/log";

// The stream "log" holds the offsets from 100 to 199. The message at N came at N seconds.
class StreamOperatorsTest : public cli::CliTest {
 protected:
  StreamOperatorsTest() {
    peer_ = {"127.0.0.1"};
    statistics_.look_up_queues_in(directory_.catalog());
    put("/api/queues/%2F/log", R"({"durable": true, "arguments": {"x-queue-type": "stream"}})");
    answer_queue_ = [this](const QueueCall& call) { return answer(call); };
    tell(QueueUpdate{log().id, log().record, {}, {.first_offset = 100, .next_offset = 200}});
  }

  const CatalogQueue& log() const { return *directory_.find_vhost("/")->find_queue("log"); }
  void tell(const StatsEvent& event) {
    statistics_.take({&event, 1});
    shared_.news_of({&event, 1});
  }

  ConnectionId connect(const std::string& name, StreamClientState state = {},
                       const std::string& user = "guest",
                       ClientProtocol protocol = ClientProtocol::kStream) {
    const ConnectionId id{ShardId{0}, ++connections_, 1};
    auto properties = std::make_shared<amqp::Table>();
    properties->set("connection_name", amqp::Value::text("app-" + name));
    tell(ConnectionOpened{
        id, std::make_shared<ConnectionFacts>(ConnectionFacts{.name = name,
                                                              .user = user,
                                                              .vhost = "/",
                                                              .client_properties = properties,
                                                              .protocol = protocol})});
    tell(ChannelOpened{{id, 1}});
    for (const StreamSubscriptionState& each : state.subscriptions) {
      tell(ConsumerOpened{
          {id, 1, each.consumer},
          std::make_shared<ConsumerFacts>(ConsumerFacts{
              .tag = "stream.subid", .queue = log().id, .queue_name = "log", .vhost = "/"})});
    }
    if (protocol == ClientProtocol::kStream) tell(StreamClientUpdate{id, std::move(state)});
    return id;
  }
  // One publisher, and a group whose active member has 50 messages left.
  ConnectionId connect_client() {
    const std::vector<std::pair<std::string, std::string>> named{{"name", "billing"}};
    const ConnectionId id =
        connect("a", {{{3, "writer", "log", 10, 9, 1}},
                      {{7, "log", named, 2, 5, 0, 0, 0, 0, StreamActivity::kWaiting},
                       {6, "log", named, 1, 0, 50, 140, 150, 20, StreamActivity::kSingleActive}}});
    members_ = {{"billing", {id, 1, 1}, 4, true}, {"billing", {id, 1, 2}, 4}};
    return id;
  }

  QueueAnswer answer(const QueueCall& call) {
    StreamAnswer found{.extent = {100, 200, 190}};
    if (stream_call_in<InspectStream>(call)) {
      found.offsets = tracking_.all(Tracked::kOffset);
      found.publishers = {{"writer", 9}};
      found.members = members_;
    } else if (const auto* find = stream_call_in<FindStart>(call)) {
      found.next = std::clamp<std::uint64_t>(offset_of(find->start), 100, 200);
      found.time = found.next < 200 ? found.next * 1000 : 0;
    } else if (const auto* change = stream_call_in<StoreOffset>(call)) {
      found.value = tracking_.find(Tracked::kOffset, change->name);
      tracking_.apply({Tracked::kOffset, change->name, change->offset});
    } else if (const auto* group = stream_call_in<ActivateGroup>(call)) {
      found.value = std::ranges::count(members_, group->name, &GroupMember::group);
    }
    return {.stream = std::make_shared<StreamAnswer>(std::move(found))};
  }
  static std::uint64_t offset_of(const StreamStart& start) {
    if (start.kind == StreamStart::Kind::kTime) return start.value / 1000;
    return start.kind == StreamStart::Kind::kNext ? 200 : start.value;
  }
  void store(const std::string& name, std::uint64_t offset) {
    tracking_.apply({Tracked::kOffset, name, offset});
  }
  std::optional<std::uint64_t> stored(const std::string& name) const {
    return tracking_.find(Tracked::kOffset, name);
  }

  std::string metrics(const std::string& target) {
    auto admitted = admit_at_once(metrics_, {.target = target});
    std::string text;
    metrics_.carry_out(std::get<Api::Admitted>(std::move(admitted)), [&](Answer given) {
      complete(given);
      text = given.body;
    });
    return text;
  }
  void add_reader(const std::string& name, const std::string& read) {
    add_user(name, {"management"});
    execute_now(SetPermissions{{name, "/", "^$", "^$", read}});
    as(name);
  }
  std::string table_of(const std::string& command) {
    return output_of("rabbitmq-streams " + command + " --formatter table");
  }

  const Statistics& statistics() const override { return statistics_; }
  bool has_stream_calls() const override { return has_stream_calls_; }
  void close_connection(ConnectionId id, std::string) override { closed_.push_back(id); }
  void audit(const AuditEvent& event) const override { audited_.push_back(event); }
  std::chrono::system_clock::time_point wall_time() const override {
    return std::chrono::system_clock::time_point(std::chrono::seconds(300));
  }

  Millisecond time_ = 1'700'000'000'000;
  Statistics statistics_{[this] { return time_; }, [] { return NodeSample{}; }};
  SharedStatistics shared_{NodeNumber{1}, statistics_, directory_.catalog()};
  Api metrics_{directory_, services(), metrics_routes()};
  StreamTracking tracking_;
  std::vector<GroupMember> members_;
  std::vector<ConnectionId> closed_;
  mutable std::vector<AuditEvent> audited_;
  std::uint32_t connections_ = 0;
  bool has_stream_calls_ = true;
};

// ---- clients ----

TEST_F(StreamOperatorsTest, TheStreamRoutesHaveOnlyStreamConnectionsOfTheirVhost) {
  const ConnectionId id = connect_client();
  connect("b", {}, "guest", ClientProtocol::kAmqp091);
  put("/api/vhosts/other");
  EXPECT_EQ(body_of("/api/stream/connections?columns=name,protocol,channels,subscriptions"),
            json::parse(R"([{"name": "a", "protocol": "stream", "channels": 0,
                             "subscriptions": 2}])"));
  EXPECT_EQ(body_of("/api/stream/connections/other"), json::array());
  EXPECT_EQ(body_of("/api/connections").as_array().size(), 2U);
  EXPECT_EQ(body_of("/api/overview").at_pointer("/object_totals/channels"), 1);
  for (const char* path : {"%2F/b", "other/a", "none/a", "%2F/b/consumers"})
    EXPECT_EQ(get(std::string("/api/stream/connections/") + path).status, 404U) << path;
  EXPECT_EQ(remove("/api/stream/connections/%2F/a").status, 204U);
  EXPECT_EQ(closed_, std::vector{id});
}

TEST_F(StreamOperatorsTest, PublishersAndConsumersHaveRabbitMqsFields) {
  connect_client();
  json::object publisher = body_of("/api/stream/publishers/%2F/log").at(0).as_object();
  EXPECT_EQ(publisher.at("connection_details").at("node"), "rabbit@test");
  publisher.erase("connection_details");
  EXPECT_EQ(publisher, json::parse(R"({"queue": {"name": "log", "vhost": "/"}, "publisher_id": 3,
      "reference": "writer", "published": 10, "confirmed": 9, "errored": 1})"));
  EXPECT_EQ(body_of("/api/stream/connections/%2F/a/consumers?columns=subscription_id,offset,"
                    "offset_lag,active,activity_status,properties"),
            json::parse(R"([
      {"subscription_id": 6, "offset": 140, "offset_lag": 50, "active": true,
       "activity_status": "single_active", "properties": {"name": "billing"}},
      {"subscription_id": 7, "offset": 0, "offset_lag": 0, "active": false,
       "activity_status": "waiting", "properties": {"name": "billing"}}])"));
  EXPECT_EQ(body_of("/api/stream/consumers?page=2&page_size=1").at("item_count"), 1);
  EXPECT_EQ(body_of("/api/stream/consumers?page=1&name=other").at("filtered_count"), 0);
  EXPECT_EQ(body_of("/api/consumers?columns=activity_status,channel_details.name").at(1),
            json::parse(R"({"activity_status": "waiting", "channel_details": {"name": ""}})"));
}

TEST_F(StreamOperatorsTest, AUserSeesOnlyTheirOwnClientsAndAMonitorClosesNone) {
  connect_client();
  connect("own", {{{1, "", "log"}}}, "ann");
  add_reader("ann", ".*");
  EXPECT_EQ(body_of("/api/stream/publishers?columns=publisher_id"),
            json::parse(R"([{"publisher_id": 1}])"));
  EXPECT_EQ(get("/api/stream/connections/%2F/a/consumers").status, 401U);
  const json::value details = body_of(kDetails);
  EXPECT_EQ(details.at("consumers"), json::array());
  EXPECT_EQ(details.at_pointer("/groups/0/members/0"),
            json::parse(R"({"state": "active", "node": "rabbit@test"})"));
  add_user("watcher", {"monitoring"});
  as("watcher");
  EXPECT_EQ(body_of("/api/stream/publishers/%2F").as_array().size(), 2U);
  EXPECT_EQ(remove("/api/stream/connections/%2F/a").status, 401U);
  EXPECT_EQ(get("/api/stream/%2F/log/tracking").status, 404U);
}

TEST_F(StreamOperatorsTest, ANodeThatComesLaterLearnsThePublishersAndSubscriptions) {
  const ConnectionId id = connect_client();
  tell(ConnectionUpdate{id});
  Statistics later;
  SharedStatistics receiver(NodeNumber{2}, later, directory_.catalog());
  for (const std::string& part : shared_.state()) receiver.take_state(part);
  const ConnectionStats* learnt = later.tables().find_connection("a");
  ASSERT_TRUE(learnt && learnt->stream);
  const StreamClientStats& told = *statistics_.tables().find(id)->stream;
  EXPECT_EQ(learnt->facts->protocol, ClientProtocol::kStream);
  EXPECT_EQ(learnt->stream->publishers, told.publishers);
  EXPECT_TRUE(std::ranges::equal(learnt->stream->subscriptions, told.subscriptions));
}

// ---- metrics ----

TEST_F(StreamOperatorsTest, StreamClientsHaveTheirOwnSeries) {
  EXPECT_THAT(metrics("/metrics"), Not(HasSubstr("protocol=\"stream\"")));
  const ConnectionId id = connect_client();
  tell(ChannelUpdate{{id, 1}, {.publish = 10, .confirm = 9}, {}});
  tell(TrafficUpdate{{id, 1}, {}, {{log().id, {.deliver_no_ack = 50}}}});
  ShardCounters counters;
  for (const int code : {0, 1, 16, 16, 18, 19})
    counters.count_stream_response(static_cast<std::uint16_t>(code));
  tell(ShardUpdate{.counters = counters});
  const std::string text = metrics("/metrics");
  for (const char* line :
       {R"(messages_received_total{protocol="stream"} 10)",
        R"(messages_received_total{protocol="amqp091"} 0)",
        R"(messages_confirmed_total{protocol="stream"} 9)", R"(publishers{protocol="stream"} 1)",
        R"(consumers{protocol="stream"} 2)", R"(consumers{protocol="amqp091"} 0)",
        R"(messages_delivered_total{protocol="stream",queue_type="rabbit_stream_queue"} 50)",
        R"(stream_error_access_refused_total{protocol="stream"} 2)",
        R"(stream_error_publisher_does_not_exist_total{protocol="stream"} 1)",
        R"(stream_error_stream_does_not_exist_total{protocol="stream"} 0)"})
    EXPECT_NE(text.find("\nrabbitmq_global_" + std::string(line) + "\n"), text.npos) << line;
}

TEST_F(StreamOperatorsTest, TheLagGrowsWithTheStreamOnlyOnceAConsumerHasStopped) {
  connect_client();
  EXPECT_THAT(metrics("/metrics"), HasSubstr("\nrabbitmq_stream_consumer_max_offset_lag 20\n"));
  time_ += 2000;
  EXPECT_THAT(metrics("/metrics/detailed?family=stream_consumer_metrics"),
              HasSubstr("\nrabbitmq_detailed_stream_consumer_max_offset_lag"
                        "{vhost=\"/\",queue=\"log\"} 50\n"));
  EXPECT_THAT(metrics("/metrics/detailed?family=stream_consumer_metrics&vhost=other"),
              Not(HasSubstr("queue=\"log\"")));
}

// ---- stored offsets ----

TEST_F(StreamOperatorsTest, StoredOffsetsHaveTheirLagInMessagesAndInTime) {
  connect_client();
  store("done", 199);
  store("late", 9);
  store("near", 189);
  store("wild", UINT64_MAX);
  const json::value details = body_of(kDetails);
  EXPECT_EQ(details.at("offsets"), json::parse(R"([
      {"name": "late", "offset": 9, "lag": 100, "lag_ms": 200000, "lost": 90},
      {"name": "near", "offset": 189, "lag": 10, "lag_ms": 110000, "lost": 0},
      {"name": "done", "offset": 199, "lag": 0, "lag_ms": 0, "lost": 0},
      {"name": "wild", "offset": 18446744073709551615, "lag": 0, "lag_ms": 0, "lost": 0}])"));
  EXPECT_EQ(details.at("first_timestamp"), 100'000);
  EXPECT_EQ(details.at("last_timestamp"), 199'000);
  EXPECT_EQ(details.at_pointer("/consumers/0/lag_ms"), 150'000);
  EXPECT_EQ(details.at_pointer("/groups/0/partition_index"), 4);
  EXPECT_EQ(details.at_pointer("/groups/0/members/1/subscription_id"), 7);
  EXPECT_EQ(body_of("/api/stream/%2F/log/tracking").at("writers"), json::parse(R"({"writer": 9})"));
}

TEST_F(StreamOperatorsTest, ManyNamesCostOnePageOfQuestions) {
  for (std::uint64_t n = 0; n != StreamTracking::kMostNames; ++n)
    store("reader-" + std::to_string(n), 100 + n / 100);
  const json::value page = body_of(std::string(kDetails) + "?page=2&page_size=50");
  EXPECT_EQ(page.at("offset_count"), StreamTracking::kMostNames);
  EXPECT_EQ(page.at("offsets").as_array().size(), 50U);
  EXPECT_EQ(asked_.size(), 4U) << "the inspection, both ends, and the page's one offset";
  EXPECT_EQ(body_of(std::string(kDetails) + "?name=-9999").at("offset_count"), 1);
  EXPECT_EQ(body_of(std::string(kDetails) + "?page=101").at("offsets"), json::array());
  EXPECT_EQ(get(std::string(kDetails) + "?page_size=101").status, 400U);
}

TEST_F(StreamOperatorsTest, ATimeThatIsNotFoundIsNull) {
  store("near", 189);
  answer_queue_ = [this](const QueueCall& call) {
    return stream_call_in<FindStart>(call) ? QueueAnswer{QueueStatus::kNoLeader} : answer(call);
  };
  EXPECT_TRUE(body_of(kDetails).at_pointer("/offsets/0/lag_ms").is_null());
}

TEST_F(StreamOperatorsTest, AConsumerResumesWithTheChosenMessage) {
  const std::string path = std::string(kDetails) + "/offsets/a%2Fb";
  for (const auto& [change, offset] :
       std::vector<std::pair<std::string, std::uint64_t>>{{R"({"to": "first"})", 99},
                                                          {R"({"to": "last"})", 198},
                                                          {R"({"to": "next"})", 199},
                                                          {R"({"timestamp": 150000})", 149},
                                                          {R"({"offset": 7})", 7}}) {
    EXPECT_EQ(json_of(put(path, change)).at("offset"), offset) << change;
    EXPECT_EQ(stored("a/b"), offset);
  }
  EXPECT_EQ(remove(path).status, 204U);
  EXPECT_EQ(remove(path).status, 404U);
  ASSERT_EQ(audited_.size(), 6U);
  json::object details;
  audited_[4].add_details(details);
  EXPECT_EQ(details, json::parse(R"({"before": {"offset": 149}, "after": {"offset": 7}})"));
  EXPECT_EQ(audited_[5].action, "offset_forgotten");
  EXPECT_EQ(audited_[5].related, "a/b");
}

TEST_F(StreamOperatorsTest, AWrongOrForbiddenChangeAsksNoStream) {
  const std::string path = std::string(kDetails) + "/offsets/a";
  for (const char* change : {"{}", R"({"to": "end"})", R"({"offset": -1})", R"({"offset": "x"})",
                             R"({"to": "first", "offset": 1})",
                             R"({"offset": 9223372036854775808})", R"({"timestamp": 1e30})"})
    EXPECT_EQ(put(path, change).status, 400U) << change;
  EXPECT_EQ(put(path + std::string(256, 'a'), R"({"offset": 1})").status, 400U);
  put("/api/queues/%2F/classic", R"({"durable": true})");
  EXPECT_EQ(get("/api/coney/streams/%2F/classic").status, 404U);
  has_stream_calls_ = false;
  EXPECT_EQ(get(kDetails).status, 503U);
  has_stream_calls_ = true;
  add_reader("ann", "^log$");
  EXPECT_EQ(put(path, R"({"offset": 1})").status, 401U);
  EXPECT_EQ(remove(path).status, 401U);
  EXPECT_EQ(post(std::string(kDetails) + "/groups/a/activate").status, 401U);
  add_reader("bob", "^$");
  EXPECT_EQ(get(kDetails).status, 401U);
  EXPECT_TRUE(asked_.empty());
}

// ---- super streams ----

TEST_F(StreamOperatorsTest, ASuperStreamIsCreatedWithItsArgumentsAndDeletedWhole) {
  EXPECT_EQ(output_of("rabbitmq-streams add_super_stream s --binding-keys eu,us --max-age PT1H "
                      "--max-length-bytes 2kb"),
            "Super stream s has been created\n");
  EXPECT_EQ(body_of("/api/queues/%2F/s-us").at("arguments"),
            json::parse(R"({"x-queue-type": "stream", "x-max-age": "3600s",
                "x-max-length-bytes": 2000, "x-queue-leader-locator": "balanced"})"));
  EXPECT_EQ(body_of("/api/exchanges/%2F/s/bindings/source").at(1).at("arguments"),
            json::parse(R"({"x-stream-partition-order": 1})"));
  EXPECT_EQ(run("rabbitmq-streams add_super_stream s").errors,
            "Error:\n{:reference_already_exists, ~c\"there is already an exchange named s\"}\n");
  EXPECT_EQ(output_of("rabbitmq-streams delete_super_stream s"),
            "Super stream s has been deleted\n");
  EXPECT_EQ(body_of("/api/queues").as_array().size(), 1U);
  EXPECT_EQ(run("rabbitmq-streams delete_super_stream s").code, ExitCode::kSoftware);
}

TEST_F(StreamOperatorsTest, AnOrdinaryExchangeIsNotDeletedAsASuperStream) {
  EXPECT_THAT(run("rabbitmq-streams delete_super_stream amq.direct").errors,
              HasSubstr("is not a super stream"));
}

TEST_F(StreamOperatorsTest, ARefusedSuperStreamLeavesNothing) {
  const std::string path = "/api/stream/super-streams/%2F/s";
  for (const auto& [body, reason] : std::vector<std::pair<std::string, json::string>>{
           {"{}", "Must specify partitions or binding keys"},
           {R"({"partitions": 1, "binding-keys": "a"})",
            "Specify partitions or binding keys, not both"},
           {R"({"partitions": 0})", "The partition number must be greater than 0"},
           {R"({"partitions": "x"})", "The partitions must be a number"},
           {R"({"partitions": 1001})", "The partition number must not exceed 1000"},
           {R"({"binding-keys": " , "})", "The number of binding keys must be greater than 0"},
           {R"({"partitions": 1, "arguments": {"x-max-age": "1h"}})",
            "Unknown argument 'x-max-age'; leave out its x-"},
           {R"({"partitions": 1, "node": "x@y"})", "Node x@y is not a cluster member"}})
    EXPECT_EQ(reason_of(put(path, body)), reason);
  EXPECT_EQ(put(path, R"({"binding-keys": "a,a"})").status, 400U);
  EXPECT_EQ(put(path, R"({"partitions": 1, "arguments": {"max-age": "soon"}})").status, 400U);
  add_user("ann", {"management"});
  execute_now(SetPermissions{{"ann", "/", "^s(-0)?$", ".*", ".*"}});
  as("ann");
  EXPECT_EQ(put(path, R"({"partitions": 2})").status, 401U);
  EXPECT_EQ(get("/api/exchanges/%2F/s").status, 404U);
  EXPECT_EQ(put(path, R"({"partitions": 1})").status, 204U);
}

TEST(IsoDuration, TellsMonthsFromMinutes) {
  EXPECT_EQ(cli::parse_iso_duration("PT10M30S"), 630);
  EXPECT_EQ(cli::parse_iso_duration("P1M5DT8H"), 35 * 86'400 + 8 * 3600);
  for (const char* wrong :
       {"", "P", "PT", "P1H", "P1DT", "PD", "P1T1S", "PT1S1M", "1h", "P99999999999999999999Y"})
    EXPECT_EQ(cli::parse_iso_duration(wrong), std::nullopt) << wrong;
}

// ---- commands ----

TEST_F(StreamOperatorsTest, TheListsHaveRabbitMqsColumns) {
  connect_client();
  store("billing", 149);
  EXPECT_EQ(table_of("list_stream_connections"), "node\tconn_name\nrabbit@test\ta\n");
  EXPECT_EQ(output_of("rabbitmqctl list_stream_connections conn_name,client_properties "
                      "--formatter json"),
            "[\n"
            R"({"conn_name":"a","client_properties":[["connection_name","longstr","app-a"]]})"
            "\n]\n");
  EXPECT_EQ(output_of("rabbitmqctl list_connections"), "");
  EXPECT_EQ(table_of("list_stream_publishers -s"), "3\tlog\twriter\t10\t9\t1\n");
  EXPECT_THAT(table_of("list_stream_consumers"),
              HasSubstr("\n6\tlog\t50\t140\t50\t0\ttrue\tsingle_active\t"
                        "#{<<\"name\">> => <<\"billing\">>}\n"));
  EXPECT_EQ(table_of("list_stream_consumer_groups -s"), "log\tbilling\t4\t2\n");
  EXPECT_EQ(table_of("list_stream_group_consumers -s --stream log --reference billing"),
            "6\ta\tactive (connected)\n7\ta\twaiting (connected)\n");
  EXPECT_EQ(table_of("list_stream_tracking log"),
            "type\tname\ttracking_value\nwriter\twriter\t9\noffset\tbilling\t149\n");
  EXPECT_EQ(table_of("stream_status -s --tracking log"),
            "offset\tbilling\t149\nsequence\twriter\t9\n");
}

TEST_F(StreamOperatorsTest, CommandsChangeOffsetsAndGroups) {
  connect_client();
  const std::string billing = " --stream log --reference billing";
  EXPECT_EQ(run("coneyctl reset_offset" + billing).errors,
            "Error:\nThere is no stored offset for this reference, no need to reset\n");
  EXPECT_EQ(output_of("coneyctl set_stream_offset --to last" + billing),
            "The stored offset is 198; it was not set.\n");
  EXPECT_EQ(run("coneyctl reset_offset" + billing).output, "Resetting stored offset ...\nDone\n");
  EXPECT_EQ(stored("billing"), 0U);
  output_of("coneyctl forget_stream_offset" + billing);
  EXPECT_EQ(stored("billing"), std::nullopt);
  EXPECT_EQ(run("coneyctl set_stream_offset --time soon" + billing).code, ExitCode::kUsage);
  EXPECT_EQ(output_of("coneyctl activate_stream_consumer" + billing), "OK\n");
  EXPECT_TRUE(stream_call_in<ActivateGroup>(asked_.back()));
  EXPECT_EQ(run("coneyctl activate_stream_consumer --stream log --reference x").errors,
            "Error:\nThe group does not exist\n");
}

TEST_F(StreamOperatorsTest, ARestartEndsOnlySubscriptionsOfTheStreamProtocol) {
  connect_client();
  connect("b", {{}, {{.consumer = 1}}}, "guest", ClientProtocol::kAmqp091);
  EXPECT_EQ(output_of("rabbitmq-streams restart_stream log"), "rabbit@test\n");
  EXPECT_EQ(posted_.size(), 2U);
  const cli::Ran killed = run_words(
      {"rabbitmqctl", "eval",
       R"(case rabbit_stream_manager:lookup_leader(<<"/">>, <<"log">>) of {error, Why} -> Why;
          {ok, Leader} -> exit(Leader, kill) end.)"});
  EXPECT_EQ(killed.output, "true\n") << killed.errors;
  EXPECT_EQ(posted_.size(), 4U);
}

TEST_F(StreamOperatorsTest, AConnectionIsKilledByItsClientsName) {
  connect("a");
  const ConnectionId id = connect("b");
  EXPECT_EQ(run_words({"rabbitmqctl", "eval", R"(rabbit_stream:kill_connection("app-b").)"}).output,
            "ok\n");
  EXPECT_EQ(closed_, std::vector{id});
}

TEST_F(StreamOperatorsTest, ARetentionPolicyKeepsTheSettingsOfThePresentPolicy) {
  put("/api/policies/%2F/all",
      R"({"pattern": ".*", "priority": 3, "definition": {"max-length-bytes": 1000}})");
  output_of("rabbitmq-streams set_stream_retention_policy log 1h");
  output_of("rabbitmq-streams set_stream_retention_policy log 2h");
  EXPECT_EQ(body_of("/api/queues/%2F/log").at("effective_policy_definition"),
            json::parse(R"({"max-age": "2h", "max-length-bytes": 1000})"));
  EXPECT_EQ(body_of("/api/policies/%2F/retention-log").at("priority"), 4);
  EXPECT_NE(run("rabbitmq-streams set_stream_retention_policy log soon").code, ExitCode::kOk);
}

}  // namespace
}  // namespace coney::management::stream_operators
