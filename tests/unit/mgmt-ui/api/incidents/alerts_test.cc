#include <gmock/gmock.h>

#include "mgmt-ui/features/alerts/outbox_core.h"
#include "mgmt-ui/features/alerts/payload.h"
#include "tests/unit/mgmt-ui/cli/cli_fixture.h"

namespace coney::management::alerts {
namespace {

namespace json = boost::json;
using testing::HasSubstr;
using testing::Not;

json::object finding(const std::string& name, const char* severity = "warning",
                     const char* vhost = "/") {
  return {{"kind", "no_consumers"}, {"vhost", vhost}, {"name", name},
          {"severity", severity},   {"title", name},  {"page", json::array{"queues", vhost, name}}};
}

class Alerting : public testing::Test {
 protected:
  // Inspects every five seconds.
  void observe(const json::array& findings, int times = 1) {
    const json::value answer{{"findings", findings}, {"complete", is_complete_}};
    seen_.answer = Row(answer);
    for (; times != 0; --times) {
      seen_.wall_time += 5000;
      seen_.steady_time += 5000;
      core_->observe(seen_, targets_);
      store();
    }
  }
  void store() {
    for (const Incident& record : core_->take_records())
      journal_.push_back(*read_incident(Row(json::value(stored_incident(record)))));
  }
  void change_reporter() {
    core_.emplace("second-");
    core_->load({journal_.rbegin(), journal_.rend()}, seen_.wall_time);
  }
  // Delivers all that is due. "+" stands for a warning, "!" for a critical alert, "-" for an end.
  std::string deliver(const std::string& target = "hook") {
    std::string told;
    for (Alerts due; !(due = core_->due_for(target, 10)).empty(); core_->mark_sent(target, due)) {
      for (const Alert& one : due) told += " +!-"[static_cast<int>(one.stage)] + one.incident.name;
    }
    store();
    return told;
  }
  json::value payload(Format format) {
    const Target target{.name = "hook", .format = format, .dashboard_url = "https://mq.example"};
    return json::parse(payload_of(target, "shop", core_->due_for("hook", 10), seen_.wall_time));
  }

  std::optional<IncidentsCore> core_{"first-"};
  std::vector<Target> targets_{{.name = "hook"}};
  std::vector<Incident> journal_;
  Observation seen_;
  bool is_complete_ = true;
};

TEST_F(Alerting, AFindingIsToldOnceWhenItBeginsAndOnceWhenItEnds) {
  observe({finding("a")}, 3);
  EXPECT_EQ(deliver(), "+a");
  observe({}, 3);
  observe({finding("a")});
  EXPECT_EQ(deliver(), "") << "a short gap is no end";
  observe({}, 4);
  EXPECT_EQ(deliver(), "-a");
  EXPECT_EQ(journal_.back().began_at, 5000);
  EXPECT_EQ(journal_.back().ended_at, 40'000);
}

TEST_F(Alerting, ATargetThatWasDownGetsEverythingInOrder) {
  observe({finding("a")});
  observe({}, 4);
  observe({finding("a")});
  EXPECT_EQ(deliver(), "+a-a+a");
}

TEST_F(Alerting, ANewReporterSendsOnlyWhatItsPredecessorHasNot) {
  observe({finding("a")});
  deliver();
  observe({finding("a"), finding("b")});
  change_reporter();
  observe({finding("b")}, 4);
  EXPECT_EQ(deliver(), "-a+b");
  core_->load({journal_.front()}, seen_.wall_time);
  EXPECT_EQ(core_->open().size(), 1U) << "an outdated record opens nothing";
}

TEST_F(Alerting, AlertsAreGivenUpADayAfterTheEnd) {
  observe({finding("a")});
  observe({}, 4);
  seen_.wall_time += IncidentsCore::kRetryTime;
  change_reporter();
  EXPECT_EQ(deliver(), "");
}

TEST_F(Alerting, TargetsGetTheirSeverityAndTheirVhost) {
  targets_.push_back({.name = "pager", .least_severity = Stage::kCritical});
  targets_.push_back({.name = "tenant", .vhost = "shop"});
  observe({finding("a"), finding("b", "warning", "shop")});
  EXPECT_EQ(deliver() + "," + deliver("pager") + "," + deliver("tenant"), "+a+b,,+b");
  observe({finding("a", "critical")}, 4);
  EXPECT_EQ(deliver() + "," + deliver("pager") + "," + deliver("tenant"), "!a-b,!a,-b");
}

TEST_F(Alerting, AMutedFindingIsRecordedAndToldOnlyAfterItsMute) {
  json::object muted = finding("a");
  muted["muted"] = json::object();
  observe({muted});
  EXPECT_EQ(deliver(), "");
  EXPECT_EQ(journal_.size(), 1U);
  observe({finding("a")});
  EXPECT_EQ(deliver(), "+a");
}

TEST_F(Alerting, WhatCannotBeSeenHasNotEnded) {
  observe({finding("a")});
  deliver();
  seen_.is_hidden = [](const Incident&) { return true; };
  observe({}, 100);
  seen_.is_hidden = Observation().is_hidden;
  is_complete_ = false;
  observe({}, 10);
  change_reporter();
  is_complete_ = seen_.is_fresh = true;
  observe({}, 10);
  EXPECT_EQ(deliver(), "");
  seen_.is_fresh = false;
  observe({});
  EXPECT_EQ(deliver(), "-a");
}

TEST_F(Alerting, AMinorityReportsOnlyNodesAndEndsNothing) {
  observe({finding("a")});
  seen_.has_majority = false;
  observe({finding("b"), finding("node", "critical", "")}, 10);
  EXPECT_EQ(deliver(), "+a!node");
}

TEST_F(Alerting, AFloodAboutQueuesLeavesRoomForNodes) {
  json::array flood;
  for (std::size_t n = 0; n != IncidentsCore::kMostOpen + 5; ++n)
    flood.push_back(finding(std::to_string(n)));
  flood.push_back(finding("node", "critical", ""));
  observe(flood);
  EXPECT_EQ(core_->open().size(), IncidentsCore::kMostOpen + 1);
  EXPECT_EQ(core_->left_out(), 5U);
}

TEST_F(Alerting, ATargetIsLeftAloneForAsLongAsItAsks) {
  observe({finding("a")});
  for (const char* header : {"30", "Thu, 01 Jan 1970 00:00:30 GMT"}) {
    OutboxCore outbox;
    ASSERT_EQ(outbox.take_request(targets_[0], *core_, 0).size(), 1U);
    outbox.finish(posted_with(429, header, 0), 0);
    EXPECT_EQ(outbox.take_request(targets_[0], *core_, 29'999).size(), 0U);
    EXPECT_EQ(outbox.take_request(targets_[0], *core_, 30'000).size(), 1U);
  }
  EXPECT_EQ(posted_with(429, "-1", 0).retry_after, 0U);
  EXPECT_EQ(posted_with(503, "999999999", 0).retry_after, 3'600'000U);
}

TEST_F(Alerting, ARefusedAlertHoldsUpNeitherItsBatchNorLaterAlerts) {
  observe({finding("bad"), finding("beside")});
  OutboxCore outbox;
  std::vector<std::string> told;
  for (std::uint64_t second = 0; second != 201; ++second) {
    if (second == 200) observe({finding("bad"), finding("beside"), finding("later")});
    const Alerts alerts = outbox.take_request(targets_[0], *core_, 1000 * second);
    if (alerts.empty()) continue;
    const bool is_bad =
        std::ranges::any_of(alerts, [](const Alert& one) { return one.incident.name == "bad"; });
    outbox.finish(posted_with(is_bad ? 400 : 200, "", 0), 1000 * second);
    if (is_bad) continue;
    core_->mark_sent("hook", alerts);
    for (const Alert& one : alerts) told.push_back(one.incident.name);
  }
  EXPECT_THAT(told, testing::ElementsAre("beside", "later"));
  EXPECT_THAT(outbox.error(), testing::HasSubstr("400"));
}

TEST_F(Alerting, RetriesSlowDownUntilTheTargetIsChanged) {
  observe({finding("a")});
  OutboxCore outbox;
  std::vector<std::uint64_t> attempts;
  for (std::uint64_t second = 0; second != 200; ++second) {
    if (second == 190) targets_[0].url = "corrected";
    if (outbox.take_request(targets_[0], *core_, 1000 * second).empty()) continue;
    attempts.push_back(second);
    outbox.finish({"refused"}, 1000 * second);
  }
  EXPECT_THAT(attempts, testing::ElementsAre(0, 1, 3, 7, 15, 31, 63, 123, 183, 190));
}

TEST_F(Alerting, OnlyAlertmanagerIsRemindedOfOpenAlerts) {
  observe({finding("a")});
  deliver();
  OutboxCore outbox;
  EXPECT_EQ(outbox.take_request(targets_[0], *core_, 0).size(), 0U);
  targets_[0].format = Format::kAlertmanager;
  ASSERT_EQ(outbox.take_request(targets_[0], *core_, 0).size(), 1U);
  outbox.finish({}, 0);
  EXPECT_EQ(outbox.take_request(targets_[0], *core_, 59'000).size(), 0U);
  EXPECT_EQ(outbox.take_request(targets_[0], *core_, 60'000).size(), 1U);
}

TEST_F(Alerting, AnAlertHasTheDetailsOfItsFinding) {
  json::object detailed = finding("a");
  detailed["reason"] = "No queue.";
  detailed["details"] = json::array{"Key x", "Key y."};
  observe({detailed});
  EXPECT_EQ(payload(Format::kJson).at_pointer("/alerts/0/reason"), "No queue. Key x. Key y.");
}

TEST_F(Alerting, NamesStayText) {
  const char* name = "<!channel>&\n@here\"";
  observe({finding(name)});
  EXPECT_EQ(payload(Format::kJson).at_pointer("/alerts/0/name"), name);
  EXPECT_EQ(payload(Format::kAlertmanager).at_pointer("/0/labels/name"), name);
  EXPECT_EQ(payload(Format::kSlack).at("mrkdwn"), false);
  EXPECT_EQ(payload(Format::kSlack).at("text"),
            "WARNING: &lt;!channel&gt;&amp; @\u200Bhere\" [cluster shop]\n"
            "https://mq.example/#/queues/%2F/%3C%21channel%3E%26%0A%40here%22");
}

TEST(Incident, TheFirstStoredFormatStillLoads) {
  const json::value golden = json::parse(
      R"({"id":"1f-1","kind":"node_down","vhost":"","name":"rabbit@a","severity":"critical",)"
      R"("began_at":1000,"ended_at":9000,"title":"t","reason":"r","fix":"f","link":"#/nodes",)"
      R"("notices":[{"target":"hook","due":2,"sent":2}]})");
  const auto incident = read_incident(Row(golden));
  ASSERT_TRUE(incident);
  EXPECT_EQ(incident->news_for("hook"), Stage::kEnded);
  EXPECT_EQ(stored_incident(*incident), golden.as_object());
}

using AlertTargets = ApiTest;
using AlertCommands = cli::CliTest;
constexpr const char* kHook = "/api/coney/alert-targets/hook";
constexpr const char* kHookParameter = "/api/global-parameters/coney.alert_target.hook";
constexpr const char* kHookSettings =
    R"({"url":"https://hooks.example/s3cret","authorization":"Bearer s3cret","format":"slack"})";

TEST_F(AlertTargets, AChangeKeepsTheSecretsAndTheListHidesThem) {
  EXPECT_EQ(put(kHook, kHookSettings).status, 201U);
  EXPECT_EQ(put(kHook, R"({"severity":"critical"})").status, 204U);
  EXPECT_TRUE(targets_in(directory_.catalog()).at(0) ==
              (Target{"hook", "https://hooks.example/s3cret", "Bearer s3cret", Format::kSlack,
                      Stage::kCritical}));
  EXPECT_THAT(get("/api/coney/alert-targets").body,
              testing::AllOf(HasSubstr("https://hooks.example"), Not(HasSubstr("s3cret"))));
  put(kHook, R"({"url":"https://other.example"})");
  EXPECT_EQ(targets_in(directory_.catalog()).at(0).authorization, "");
}

TEST_F(AlertTargets, APolicymakerCannotReachThemAsGlobalParameters) {
  put(kHook, kHookSettings);
  add_user("ann", {"policymaker"});
  as("ann");
  EXPECT_THAT(get("/api/global-parameters").body, Not(HasSubstr("s3cret")));
  EXPECT_EQ(get(kHookParameter).status, 401U);
  EXPECT_EQ(put(kHookParameter, R"({"value":{}})").status, 401U);
  EXPECT_EQ(remove(kHookParameter).status, 401U);
}

TEST_F(AlertTargets, WrongSettingsAreRefused) {
  EXPECT_EQ(put(kHook, "{}").status, 400U);
  put(kHook, kHookSettings);
  for (const char* body :
       {R"({"url":"file:///x"})", R"({"url":7})", R"({"format":"teams"})", R"({"severty":"x"})",
        R"({"severity":"high"})", R"({"vhost":"none"})", R"({"authorization":"a\r\nHost: b"})",
        R"({"dashboard_url":"javascript:x"})"})
    EXPECT_EQ(put(kHook, body).status, 400U) << body;
}

TEST_F(AlertCommands, AUsageErrorRepeatsNoSecret) {
  for (const char* line : {"coneyctl set_alert_target a b https://hooks.example/s3cret",
                           "coneyctl --url http://ann:s3cret@localhost test_alert_target"})
    EXPECT_THAT(run(line).errors,
                testing::AllOf(HasSubstr("Arguments given"), Not(HasSubstr("s3cret"))));
}

TEST_F(AlertTargets, AnInvalidParameterIsListedWithItsFault) {
  put(kHookParameter, R"({"value":[]})");
  EXPECT_EQ(body_of("/api/coney/alert-targets").at_pointer("/0/state"), "invalid");
}

}  // namespace
}  // namespace coney::management::alerts
