#include "tests/unit/mgmt-ui/api/api_fixture.h"

namespace coney::management {
namespace {

namespace json = boost::json;

class MaintenanceTest : public ApiTest {
 protected:
  void turn_clients_away(const std::string& reason) override { away_ = reason; }
  std::optional<std::string> let_clients_in() override {
    if (in_the_way_.empty()) away_.clear();
    return in_the_way_.empty() ? std::nullopt : std::optional(in_the_way_);
  }
  bool lets_clients_in() const override { return away_.empty(); }
  bool is_stalled() const override { return is_stalled_; }

  json::value being_drained() { return body_of("/api/nodes/rabbit@test").at("being_drained"); }

  std::string away_, in_the_way_;
  bool is_stalled_ = false;
};

TEST_F(MaintenanceTest, BeginsAndEndsForTheNodeThatIsNamed) {
  EXPECT_EQ(post("/api/coney/drain", R"({"node": "rabbit@other"})").status, 400u);
  EXPECT_EQ(being_drained(), false);
  EXPECT_EQ(post("/api/coney/drain", R"({"node": "rabbit@test"})").status, 204u);
  EXPECT_EQ(away_, "Node was put into maintenance mode");
  EXPECT_EQ(being_drained(), true);
  EXPECT_EQ(get("/api/health/checks/is-in-service").status, 503u);
  EXPECT_EQ(get("/api/health/checks/ready-to-serve-clients").status, 503u);
  EXPECT_EQ(post("/api/coney/revive", R"({"node": "rabbit@test"})").status, 204u);
  EXPECT_EQ(being_drained(), false);
  EXPECT_EQ(get("/api/health/checks/is-in-service").status, 200u);
}

TEST_F(MaintenanceTest, GoesOnWhenAPortIsTaken) {
  post("/api/coney/drain", R"({"node": "rabbit@test"})");
  in_the_way_ = "port 5672 is taken";
  const Answer answer = post("/api/coney/revive", R"({"node": "rabbit@test"})");
  EXPECT_EQ(answer.status, 500u);
  EXPECT_EQ(reason_of(answer), "port 5672 is taken");
  EXPECT_EQ(being_drained(), true);
}

TEST_F(MaintenanceTest, DepartureNamesTheFirstQueuesAndCountsAll) {
  for (int n = 100; n != 130; ++n) {
    put("/api/queues/%2F/q" + std::to_string(n), R"({"durable": true})");
  }
  put("/api/queues/%2F/transient", R"({"durable": false})");
  const json::value shown = body_of("/api/coney/nodes/rabbit@test/departure");
  EXPECT_EQ(shown.at("away").at("count"), 30);
  EXPECT_EQ(shown.at("away").at("first").as_array().size(), 20u);
  EXPECT_EQ(shown.at("gone").at("first").at(0).at("name"), "transient");
  EXPECT_EQ(shown.at("without_majority").at("count"), 0);
  EXPECT_EQ(body_of("/api/coney/nodes/rabbit@test/departure?type=quorum").at("away").at("count"),
            0);
  EXPECT_EQ(get("/api/coney/nodes/rabbit@other/departure").status, 404u);
}

TEST_F(MaintenanceTest, AStalledShardFailsTheHealthChecks) {
  listeners_ = {{"amqp", "::", 5672}};
  for (const std::string check : {"is-in-service", "local-alarms", "port-listener/5672"}) {
    is_stalled_ = false;
    EXPECT_EQ(get("/api/health/checks/" + check).status, 200u) << check;
    is_stalled_ = true;
    EXPECT_EQ(get("/api/health/checks/" + check).status, 503u) << check;
  }
}

}  // namespace
}  // namespace coney::management
