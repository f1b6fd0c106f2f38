#include "broker/topology/parameter_component.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>

// Values and what RabbitMQ 4.3 says to them.

namespace coney {
namespace {

namespace json = boost::json;

std::string faults(std::string component, const json::value& value) {
  return check_parameter({"/", std::move(component), "p", json::serialize(value)}).value_or("");
}

// A shovel that is fine but for these keys; null: without the key.
std::string shovel(const char* changes) {
  json::object value{
      {"src-uri", "amqp:///%2f"},
      {"src-queue", "a"},
      {"dest-uri", json::array{"amqps://u:p@b:5671/v?heartbeat=5", "amqp://[::1]:1"}},
      {"dest-queue", "b"}};
  const json::value parsed = json::parse(changes);
  for (const auto& [key, changed] : parsed.as_object()) {
    if (changed.is_null()) {
      value.erase(key);
    } else {
      value[key] = changed;
    }
  }
  return faults("shovel", value);
}

TEST(ParameterComponent, ShovelsThatAreFine) {
  for (const char* changes : {
           "{}",
           R"({"dest-queue":null,"reconnect-delay":5,"ack-mode":"on-publish"})",
           R"({"src-delete-after":"queue-length","src-queue-args":{"x-queue-type":"quorum"}})",
           R"({"src-queue-args":{"x-of-a-plugin":1},"dest-queue-args":[]})",
           R"({"publish-properties":{"delivery_mode":2},"dest-predeclared":true})",
           R"({"src-protocol":"local","dest-protocol":"local"})",
           R"({"src-protocol":"amqp10","src-queue":null,"src-address":"/queues/a"})",
           R"({"dest-protocol":"amqp10","dest-queue":null,"dest-address":"/queues/b",
               "dest-properties":{"subject":"x"}})",
       }) {
    EXPECT_EQ(shovel(changes), "") << changes;
  }
}

TEST(ParameterComponent, FaultsOfShovels) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"src-queue":null,"zz":1,"reconnect-delay":"x"})",
       "Must specify 'src-exchange' or 'src-queue'\nUnrecognised terms [{<<\"zz\">>,1}] in p\n"
       "reconnect-delay should be a number, actually was <<\"x\">>\n"},
      {R"({"src-exchange":"e","dest-exchange":"e"})",
       "Cannot specify 'src-exchange' and 'src-queue'\n"
       "Cannot specify 'dest-exchange' and 'dest-queue'\n"},
      {R"({"ack-mode":"no-ack","src-delete-after":5})",
       "Cannot specify 'no-ack' and numerical 'delete-after'\n"},
      {R"({"ack-mode":"no-ack","src-delete-after":5,"src-protocol":"amqp10","src-queue":null,
           "src-address":"q"})",
       "Cannot specify 'no-ack' and numerical 'delete-after'\n"},
      {R"({"src-uri":null,"dest-uri":null})",
       "Key \"dest-uri\" not found in p\nKey \"src-uri\" not found in p\n"},
      {R"({"src-uri":5})", "src-uri should be list, actually was 5\n"},
      {R"({"ack-mode":"x"})",
       "ack-mode should be one of [<<\"no-ack\">>,<<\"on-publish\">>,<<\"on-confirm\">>], "
       "actually was <<\"x\">>\n"},
      {R"({"src-protocol":"amqp10","src-address":"q"})",
       "Unrecognised terms [{<<\"src-queue\">>,<<\"[redacted]\">>}] in p\n"},
      {R"({"src-delete-after":-1})",
       "src-delete-after should be a number greater than or equal to 0, \"never\" or "
       "\"queue-length\", actually was -1\n"},
      {R"({"src-delete-after-duration":0})",
       "src-delete-after-duration should be a positive integer (seconds), actually was 0\n"},
      {R"({"src-queue-args":{"x-max-length":"a"}})",
       "invalid arg 'x-max-length' in src-queue-args: \"expected integer, got longstr\"\n"},
      {R"({"publish-properties":{"delivery_mode":"x","foo":1}})",
       "Unrecognised terms [{<<\"foo\">>,1}] in publish-properties\n"
       "delivery_mode should be a number, actually was <<\"x\">>\n"},
      {R"({"publish-properties":5})", "publish-properties not a list 5\n"},
      {R"({"src-predeclared":"x"})", "src-predeclared should be boolean, actually was <<\"x\">>\n"},
  };
  for (const auto& [changes, expected] : cases) EXPECT_EQ(shovel(changes), expected) << changes;
}

TEST(ParameterComponent, FaultsOfUris) {
  const std::pair<const char*, const char*> cases[] = {
      {"http://h", R"("http://h" not a valid URI: {{unexpected_uri_scheme,"http"},"http://h"})"},
      {"nonsense", R"("nonsense" not a valid URI: {{unable_to_parse_uri,no_scheme},"nonsense"})"},
      {"amqp:/u:secret@h", R"("h" not a valid URI: {{unable_to_parse_uri,no_scheme},"h"})"},
      {"amqp://u:secret@h:99999",
       R"("amqp://h:99999" not a valid URI: {{port_out_of_range,99999},"amqp://h:99999"})"},
      {"amqp://h/a/b", R"("amqp://h/a/b" not a valid URI: {{invalid_vhost,"a/b"},"amqp://h/a/b"})"},
  };
  for (const auto& [uri, expected] : cases) {
    EXPECT_EQ(faults("federation-upstream", {{"uri", uri}}), std::string(expected) + "\n");
  }
  for (const char* uri :
       {"amqp://h:port", "amqp://h:", "amqp://u%zz@h", "amqp://h/%2", "amqp://h?heartbeat=x", ""}) {
    EXPECT_NE(faults("federation-upstream", {{"uri", uri}}), "") << uri;
  }
}

TEST(ParameterComponent, FederationAndItsSets) {
  EXPECT_EQ(
      faults("federation-upstream", json::parse(R"({"uri":"amqp://h","expires":"x","ack-mode":"x",
                                   "queue-type":"stream"})")),
      "queue-type should be one of [<<\"classic\">>,<<\"quorum\">>], actually was "
      "<<\"stream\">>\nack-mode should be one of "
      "[<<\"no-ack\">>,<<\"on-publish\">>,<<\"on-confirm\">>], actually was <<\"x\">>\n"
      "expires should be a number, actually was <<\"x\">>\n");
  EXPECT_EQ(faults("federation-upstream-set", json::parse(R"([{"upstream":"a"}])")), "");
  EXPECT_EQ(faults("federation-upstream-set", json::parse(R"([{"upstream":"a","queue":5},{}])")),
            "queue should be binary, actually was 5\nKey \"upstream\" not found in p\n");
  EXPECT_NE(faults("federation-upstream-set", "x"), "");
  EXPECT_NE(faults("federation-upstream", json::array{1}), "");
}

}  // namespace
}  // namespace coney
