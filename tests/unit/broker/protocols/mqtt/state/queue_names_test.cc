#include "broker/protocols/mqtt/state/queue_names.h"

#include <gtest/gtest.h>

#include "protocols/mqtt/topic.h"

namespace coney {
namespace {

BindingRecord binding_for(const std::string& filter, const mqtt::SubscriptionOptions& options,
                          mqtt::Version version) {
  const std::string key = mqtt::key_of(filter);
  return {.destination = subscription_queue_name("c", options.qos),
          .routing_key = key,
          .arguments = binding_arguments(filter, key, options, version)};
}

TEST(MqttQueueNames, AreThoseOfRabbitMq) {
  EXPECT_EQ(subscription_queue_name("c", 0), "mqtt-subscription-cqos0");
  EXPECT_EQ(subscription_queue_name("c", 2), "mqtt-subscription-cqos1");
  EXPECT_EQ(will_queue_name("c"), "mqtt-will-c");
}

TEST(MqttQueueNames, LongOnesAreCutBetweenCharactersAndStayDistinct) {
  std::string id;
  while (id.size() < 300) id += "ü";
  const std::string name = subscription_queue_name(id + "a", 1);
  EXPECT_LE(name.size(), 255U);
  EXPECT_TRUE(mqtt::is_text(name) && name.ends_with("qos1"));
  EXPECT_NE(name, subscription_queue_name(id + "b", 1));
}

TEST(MqttQueueNames, NoClientIdNamesTheQueueOfASharedSubscription) {
  EXPECT_EQ(shared_queue_name("$share/g/t"), "mqtt-subscription-$share/g/t");
  EXPECT_NE(shared_queue_name("$share/g/tqos1"), subscription_queue_name("$share/g/t", 1));
}

TEST(MqttBindings, RestoreTheFilterAndTheOptions) {
  const auto fields = [](const mqtt::SubscriptionOptions& of) {
    return std::tuple(of.qos, of.no_local, of.retain_as_published, of.retain_handling, of.id);
  };
  const mqtt::SubscriptionOptions all{2, true, true, mqtt::RetainHandling::kNever, 268'435'455};
  EXPECT_EQ(fields(options_of_binding(binding_for("t", all, mqtt::Version::k5))), fields(all));
  for (const std::uint8_t qos : {0, 1, 2})
    EXPECT_EQ(options_of_binding(binding_for("t", {qos}, mqtt::Version::k311)).qos, qos);
  for (const char* filter : {"a/+/#", "a.b", "*/+", "a*"})
    EXPECT_EQ(filter_of_binding(binding_for(filter, {}, mqtt::Version::k311)), filter);
}

TEST(MqttBindings, OfAnOrdinaryFilterHaveNoArgumentsBeforeVersion5) {
  EXPECT_EQ(binding_for("a/+/#", {1}, mqtt::Version::k311).arguments, amqp::Table());
}

}  // namespace
}  // namespace coney
