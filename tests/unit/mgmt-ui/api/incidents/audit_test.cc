#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "mgmt-ui/base/http/csv.h"
#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/features/audit/audit_inbox.h"
#include "mgmt-ui/features/audit/audit_json.h"
#include "mgmt-ui/http/routing/request_audit.h"
#include "mgmt-ui/node/resources.h"

namespace coney::management {
namespace {

TEST(AuditEntry, HasNoCredentials) {
  for (const char* value : {R"("amqp://u:hush@h/v")", R"(["amqps://h?password=hush"])",
                            R"("amqp://u:a/b@hush@h")", R"("amqp://u:hush?x@h")",
                            R"("amqps://h?password=a@hush")", R"({"a":{"API-Token":["hush"]}})"}) {
    const AuditEntry entry = entry_of({.add_details = [value](boost::json::object& details) {
      details["after"] = boost::json::parse(value);
    }});
    EXPECT_THAT(entry.details, testing::Not(testing::HasSubstr("hush")));
  }
}

TEST(AuditEntry, IsBoundedAndWellFormed) {
  const std::string endless(100'000, 'x');
  const AuditEntry entry = entry_of(
      {.name = "\xff", .reason = endless, .add_details = [&](boost::json::object& details) {
         details["after"] = endless;
       }});
  EXPECT_EQ(entry.name, "\uFFFD");
  EXPECT_LT(encode_audit(std::vector{entry}).size(), 2000U);
}

TEST(AuditInbox, CountsAFloodAndKeepsTheRest) {
  AuditInbox inbox;
  for (int n = 0; n != 5000; ++n) inbox.record({.category = AuditCategory::kRefusals});
  inbox.record({.name = "kept"});
  inbox.tick();
  const auto taken = inbox.take(SIZE_MAX);
  ASSERT_EQ(taken.size(), 2002U);
  EXPECT_EQ(taken[2000].event.name, "kept");
  EXPECT_THAT(taken[2001].event.reason, testing::StartsWith("3000 entries about refusals"));
}

TEST(AuditedRequests, AreAllRoutesOfTheApi) {
  const RouteTable routes = all_routes();
  for (const AuditedRequest& audited : audited_requests()) {
    Request request{.target = std::string(audited.pattern)};
    const Route* route = parse_target(request) ? routes.find(request.path) : nullptr;
    EXPECT_TRUE(route && route->find(audited.method) &&
                std::ranges::equal(route->pattern, request.path))
        << audited.pattern;
  }
}

TEST(AuditExport, NamesStayTextInASpreadsheet) {
  for (const std::string name : {"=1+1", "\t=1", "@a", "+1", "-5", "007", "3-1"})
    EXPECT_EQ(csv_name(name), "\"'" + name + '"');
  EXPECT_EQ(csv_name("a\"b"), R"("a""b")");
}

TEST(TimeOptions, AreDurationsOrDates) {
  EXPECT_EQ(cli::parse_time("2m", 200'000), 80'000);
  EXPECT_EQ(cli::parse_time("1970-01-02T00:01Z", 0), 86'460'000);
  EXPECT_EQ(cli::local_time(cli::parse_time("2026-03-01 22:15", 0).value()), "2026-03-01 22:15:00");
  for (const char* wrong : {"", "5", "-5m", "99999999999d", "2026-02-30", "2026-03-01 x"})
    EXPECT_FALSE(cli::parse_time(wrong, 0)) << wrong;
}

TEST(AuditInbox, AFloodLeavesRoomForOtherUsersOfItsCategory) {
  AuditInbox inbox;
  const auto refuse = [&inbox](const std::string& user, const std::string& vhost) {
    inbox.record({.actor = std::make_shared<Actor>(Actor{user}),
                  .category = AuditCategory::kRefusals,
                  .vhost = vhost});
  };
  for (int n = 0; n != 5000; ++n) refuse("bob", std::to_string(n));
  refuse("ann", "/");
  const auto taken = inbox.take(SIZE_MAX);
  ASSERT_EQ(taken.size(), 2001U);
  EXPECT_EQ(taken.back().event.actor->user, "ann");
}

}  // namespace
}  // namespace coney::management
