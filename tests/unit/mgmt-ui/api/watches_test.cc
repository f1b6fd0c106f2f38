#include "mgmt-ui/features/messages/watch/watches.h"

#include "mgmt-ui/features/messages/watch/tap.h"
#include "mgmt-ui/http/routing/passed_grants.h"
#include "persistence/fields.h"
#include "tests/unit/mgmt-ui/api/api_fixture.h"

namespace coney::management::watch {
namespace {

namespace json = boost::json;
using Texts = std::vector<std::string>;

const std::string kWatches = "/api/coney/watches/%2F";

class WatchesTest : public ApiTest {
 protected:
  WatchesTest() {
    for (const std::string queue : {"open", "secret"}) put("/api/queues/%2F/" + queue, "{}");
    add_user("ann", {"management"});
    let_ann_read("^open$");
  }

  void let_ann_read(std::string_view pattern) {
    as_guest();
    put("/api/permissions/%2F/ann",
        json::serialize(json::object{{"configure", ""}, {"write", ""}, {"read", pattern}}));
  }
  void bind(const std::string& way, const std::string& key) {
    EXPECT_EQ(post("/api/bindings/%2F/e/" + way, R"({"routing_key":")" + key + "\"}").status, 201U);
  }
  void start(const std::string& order = "{}", const std::string& user = "guest") {
    as(user_ = user);
    path_ = kWatches + "/" + json_of(post(kWatches, order)).at("id").as_string().c_str();
  }
  void send(const std::string& exchange, std::string_view key, std::string_view properties = "{}",
            std::string_view payload = "body") {
    as_guest();
    const json::object message{{"routing_key", key},
                               {"payload", payload},
                               {"payload_encoding", "string"},
                               {"properties", json::parse(properties)}};
    EXPECT_EQ(post("/api/exchanges/%2F/" + exchange + "/publish", json::serialize(message)).status,
              200U);
  }
  // This field of all events.
  Texts seen(std::string_view field, const std::string& query = "") {
    as(user_);
    const json::value page = body_of(path_ + "?" + query);
    Texts texts;
    for (const json::value& event : page.at("events").as_array())
      texts.emplace_back(event.at(field).as_string());
    return texts;
  }
  Recording& recording() { return watches_.all().back()->recording; }
  // Shows a tap that the message which was sent last is acknowledged.
  void acknowledge(Tap& tap, QueuePosition position) {
    tap.see({.kind = MessageStep::Kind::kAcknowledged,
             .vhost = "/",
             .queue = "open",
             .position = position},
            {&published_.back().message, 1});
  }
  const Components* components() const override { return &components_; }

  Components components_;
  Watches& watches_ =
      components_.add<Watches>(services(), directory_.catalog(), std::vector<Shard*>());
  std::string path_, user_;
};

TEST_F(WatchesTest, EachFieldOfTheFilterSelectsMessages) {
  for (const char* order :
       {R"({"message_id":"m"})", R"({"correlation_id":"c"})", R"({"header":"h=1"})",
        R"({"text":"eed"})", R"({"exchange":"amq.default"})", R"({"routing_key":"open"})"}) {
    start(order);
    send("amq.direct", "other", R"({"message_id":"mm","headers":{"h":2}})");
    send("amq.default", "open", R"({"message_id":"m","correlation_id":"c","headers":{"h":1}})",
         "needle");
    EXPECT_EQ(seen("routing_key"), Texts{"open"}) << order;
    post(path_ + "/stop");
  }
}

TEST_F(WatchesTest, RefusesWrongOrders) {
  for (const char* order :
       {R"({"seconds":0})", R"({"seconds":1e30})", R"({"messageid":"m"})", R"({"text":[]})", "[1]"})
    EXPECT_EQ(post(kWatches, order).status, 400U) << order;
  EXPECT_EQ(post(kWatches, R"({"text":")" + std::string(256, 'x') + "\"}").status, 400U);
  EXPECT_TRUE(watches_.all().empty());
}

TEST_F(WatchesTest, NamesOnlyTheBindingsThatTheMessageHasTaken) {
  put("/api/exchanges/%2F/front",
      R"({"type":"direct","arguments":{"alternate-exchange":"amq.fanout"}})");
  bind("amq.fanout/e/amq.topic", "");
  bind("amq.fanout/e/amq.direct", "");
  bind("amq.topic/e/amq.fanout", "#");
  bind("amq.topic/q/open", "eu.*");
  bind("amq.topic/q/open", "us.*");
  start("{}", "ann");
  send("front", "eu.paid");
  EXPECT_EQ(seen("text"),
            Texts{"Published by another user to 'front' with the key 'eu.paid'. Routed to 1 queue: "
                  "to the alternate exchange 'amq.fanout'; from 'amq.fanout' to 'amq.topic' by the "
                  "binding ''; from 'amq.topic' to 'open' by the binding 'eu.*'."});
}

TEST_F(WatchesTest, NamesTheBindingThatAnExchangeHasChosen) {
  for (const std::string type : {"x-random", "x-consistent-hash", "x-modulus-hash"}) {
    put("/api/exchanges/%2F/" + type, R"({"type":")" + type + "\"}");
    bind(type + "/q/open", "1");
    bind(type + "/q/secret", "1");
    start();
    send(type, "key");
    const json::array route = body_of(path_).at("events").at(0).at("route").as_array();
    ASSERT_EQ(route.size(), 1U) << type;
    const std::string_view named = route[0].at("destination").as_string();
    EXPECT_EQ(directory_.find_vhost("/")->find_queue(named)->id, published_.back().queue);
  }
}

TEST_F(WatchesTest, HiddenMessagesLeaveNoTrace) {
  bind("amq.fanout/q/open", "");
  bind("amq.fanout/q/secret", "");
  let_ann_read("^open$|^amq.default$");
  start("{}", "ann");
  send("amq.default", "secret");
  send("amq.direct", "unroutable");
  EXPECT_EQ(recording().size(), 0U);
  send("amq.fanout", "both");
  EXPECT_EQ(seen("routing_key"), Texts{"both"});
  for (const char* hidden : {"secret", "guest", "127.0.0.1"})
    EXPECT_EQ(get(path_).body.find(hidden), std::string::npos) << hidden;
}

TEST_F(WatchesTest, TopicPermissionsAndLaterChangesCount) {
  let_ann_read("^amq.topic$");
  put("/api/topic-permissions/%2F/ann", R"({"exchange":"amq.topic","write":"","read":"^eu"})");
  start("{}", "ann");
  send("amq.topic", "eu.paid");
  send("amq.topic", "us.paid");
  EXPECT_EQ(seen("routing_key"), Texts{"eu.paid"});
  let_ann_read("^$");
  EXPECT_EQ(seen("routing_key"), Texts{});
}

TEST_F(WatchesTest, TheGrantsOfALoginBackendDecideAndTravelOn) {
  const Question open{Question::Kind::kQueue, "/", Access::kRead, "open"};
  std::string grants;
  FieldWriter fields(grants);
  fields(Texts{open.key()});
  const Request request{.method = Method::kPost,
                        .path = {"api", "coney", "watches", "/"},
                        .headers = {{"x-coney-grants", grants}}};
  api().answer_node({request, "outsider", {"management"}}, [](const Answer&) {});
  ASSERT_EQ(watches_.all().size(), 1U);
  send("amq.default", "secret");
  EXPECT_EQ(recording().size(), 0U);
  send("amq.default", "open");
  EXPECT_EQ(recording().size(), 1U);
  EXPECT_EQ(user_with_passed_grants(watches_.all()[0]->request)->find(directory_.catalog(), open),
            true);
}

TEST_F(WatchesTest, OtherUsersDoNotKnowOfAWatch) {
  start();
  as("ann");
  EXPECT_EQ(get(kWatches).body, "[]");
  EXPECT_EQ(get(path_).status, 404U);
  EXPECT_EQ(post(path_ + "/stop").status, 404U);
}

TEST_F(WatchesTest, TheCursorContinuesAndAStopEndsTheEvents) {
  start();
  send("amq.direct", "first");
  const std::string next(body_of(path_).at("next").as_string());
  send("amq.direct", "second");
  post(path_ + "/stop");
  send("amq.direct", "third");
  EXPECT_EQ(seen("routing_key", next), Texts{"second"});
  EXPECT_EQ(get(path_ + "?" + next + "x").status, 400U);
}

TEST_F(WatchesTest, AFullWatchEndsAndSaysSo) {
  start();
  const json::object large{{"time_us", 1}, {"filler", std::string(Recording::kMostBytes / 3, 'x')}};
  for (int n = 0; n != 3; ++n) recording().add(large, Recording::Clock::now());
  EXPECT_EQ(recording().size(), 2U);
  const json::value page = body_of(path_);
  EXPECT_EQ(page.at("state"), "full");
  EXPECT_EQ(page.at("more"), true);
  EXPECT_EQ(page.at("gaps").as_array().size(), 1U);
}

TEST_F(WatchesTest, TheNumberOfWatchesIsLimited) {
  for (std::size_t n = 0; n != Watches::kMostKept; ++n) {
    start();
    post(path_ + "/stop");
  }
  for (std::size_t n = 0; n != Watches::kMostRunningOfUser; ++n) start();
  EXPECT_EQ(post(kWatches).status, 409U);
  EXPECT_EQ(watches_.all().size(), Watches::kMostKept);
}

TEST_F(WatchesTest, ADecisionThatANewLeaderRepeatsIsShownOnce) {
  send("amq.default", "open");
  start();
  Tap tap(directory_.catalog(), services().config(), watches_.all(),
          [now = Tap::Clock::now()] { return now; });
  for (const QueuePosition position : {7U, 7U, 8U}) acknowledge(tap, position);
  EXPECT_EQ(seen("kind"), Texts(2, "acknowledged"));
}

TEST_F(WatchesTest, ABusyShardSkipsMessagesAndSaysSo) {
  send("amq.default", "open");
  start();
  auto now = Tap::Clock::now();
  Tap tap(directory_.catalog(), services().config(), watches_.all(),
          [&now] { return now += Tap::kShareOfSecond / 2; });
  for (const QueuePosition position : {1U, 2U, 3U}) acknowledge(tap, position);
  EXPECT_EQ(recording().skipped(), 1U);
  EXPECT_EQ(recording().size(), 2U);
  EXPECT_EQ(body_of(path_).at("gaps").as_array().size(), 1U);
}

TEST_F(WatchesTest, AStepWhoseMessageIsOnDiskIsAGapInItsOwnVhost) {
  start();
  Tap tap(directory_.catalog(), services().config(), watches_.all());
  tap.miss({.kind = MessageStep::Kind::kAcknowledged, .vhost = "other", .queue = "open"});
  EXPECT_TRUE(body_of(path_).at("gaps").as_array().empty());
  tap.miss({.kind = MessageStep::Kind::kAcknowledged, .vhost = "/", .queue = "open"});
  EXPECT_EQ(body_of(path_).at("gaps").as_array().size(), 1U);
}

}  // namespace
}  // namespace coney::management::watch
