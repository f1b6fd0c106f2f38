#include "broker/protocols/amqp10/management_request.h"

#include <gtest/gtest.h>

#include "tests/fuzz/amqp10_management_entry.h"
#include "tests/unit/broker/model/filter/filter_fixture.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney::management_link {
namespace {

using filter_test::list_of;
using filter_test::map_of;
using filter_test::number;
using filter_test::text;

std::string fault_in_arguments(const filter_test::Values& entries) {
  QueueRecord queue;
  const std::string body = map_of({text("arguments"), map_of(entries)});
  return read_queue(amqp10::Value::of(body), queue).value_or("none");
}

TEST(ManagementRequest, NeedsATargetAMethodAndTheReplyAddress) {
  const auto is_request = [](const amqp10::Properties& properties, const std::string& rest = "") {
    std::string message = amqp10::encoded(properties) + rest;
    Request request;
    return !read_request(message, request);
  };
  const amqp10::Properties whole{.to = "/queues/q", .subject = "GET", .reply_to = "$me"};
  EXPECT_TRUE(is_request(whole));
  EXPECT_FALSE(is_request(whole, std::string("\0\x53", 2)));
  EXPECT_FALSE(is_request({.subject = "GET", .reply_to = "$me"}));
  EXPECT_FALSE(is_request({.to = "/queues/q", .reply_to = "$me"}));
  EXPECT_FALSE(is_request({.to = "/queues/q", .subject = "GET", .reply_to = "/queues/r"}));
}

TEST(ManagementRequest, MayBeginWithANullBody) {
  std::string message =
      std::string("\x00\x53\x77\x40", 4) +
      amqp10::encoded(amqp10::Properties{.to = "/queues/q", .subject = "GET", .reply_to = "$me"});
  Request request;
  EXPECT_EQ(read_request(message, request), std::nullopt);
  EXPECT_EQ(request.method, "GET");
}

TEST(ManagementRequest, ANameIsAShortStringOfUtf8) {
  std::string name;
  EXPECT_FALSE(read_name("a+b%20%2F%C3%A9", name));
  EXPECT_EQ(name, "a+b /é");
  EXPECT_FALSE(read_name(std::string(255, 'n'), name));
  EXPECT_TRUE(read_name(std::string(256, 'n'), name));
  EXPECT_TRUE(read_name("%FF", name));
}

TEST(ManagementRequest, ALocationIsThatOfRabbitMq) {
  const amqp::Table arguments{{"a", amqp::Value::text("x")}, {"z", amqp::Value::int64(1)}};
  EXPECT_EQ(binding_location({"/", "e", DestinationKind::kQueue, "q", "a b+é", arguments}),
            "/bindings/src=e;dstq=q;key=a%20b%2B%C3%A9;args=4NhnYw");
}

TEST(ManagementRequest, ArgumentsHaveToFitATable) {
  EXPECT_EQ(fault_in_arguments({text("a"), list_of({number(1)})}), "none");
  EXPECT_EQ(fault_in_arguments({number(5), number(1)}), "unsupported argument {{long,5},{long,1}}");
  EXPECT_NE(fault_in_arguments({text(std::string(256, 'k')), number(1)}), "none");
  EXPECT_NE(fault_in_arguments({text("a"), text(std::string(140'000, 'v'))}), "none");
  std::string deep = number(1);
  for (int level = 0; level != 40; ++level) deep = list_of({deep});
  EXPECT_NE(fault_in_arguments({text("a"), deep}), "none");
  const std::string many_nulls = "\xe0\x02\xff\x40";
  EXPECT_NE(fault_in_arguments({text("a"), list_of(filter_test::Values(200, many_nulls))}), "none");
}

TEST(FuzzSeeds, Amqp10Management) {
  run_seeds("amqp10_management", fuzz::amqp10_management);
}

}  // namespace
}  // namespace coney::management_link
