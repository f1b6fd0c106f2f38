// The keys of AMQP 1.0, MQTT, STOMP and the stream protocol, and which listeners follow from them.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "broker/config/known_plugins.h"
#include "broker/config/loader/config_loader.h"
#include "broker/config/plugin_list.h"
#include "broker/server/listener_plan.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ProtocolKeysTest : public testing::Test {
 protected:
  // No setting of these protocols may keep a node from starting.
  const Config& read(const std::string& keys, const std::string& plugins = "",
                     const std::string& terms = "") {
    std::ofstream(directory_ / "rabbitmq.conf") << "listeners.tcp = none\n" << keys;
    std::ofstream(directory_ / "enabled_plugins") << "[" << plugins << "].";
    std::ofstream(directory_ / "advanced.config") << "[" << terms << "].";
    loaded_ = load_config({(directory_ / "rabbitmq.conf").string(), {}, {}});
    for (const Diagnostic& error : loaded_.errors) ADD_FAILURE() << to_string(error);
    return loaded_.config;
  }
  std::vector<std::string> opened(const std::string& keys, const std::string& plugins = "",
                                  const std::string& terms = "") {
    std::vector<std::string> listeners;
    for (const PlannedListener& each : plan_listeners(read(keys, plugins, terms))) {
      listeners.push_back(each.protocol + " " + each.listener.host + ":" +
                          std::to_string(each.listener.port));
    }
    return listeners;
  }
  std::string warnings() const {
    std::string all;
    for (const Diagnostic& warning : loaded_.warnings) all += warning.message + "\n";
    return all;
  }

  TemporaryDirectory directory_;
  LoadedConfig loaded_;
};

TEST_F(ProtocolKeysTest, NoPortOpensWithoutAPluginOrAListenerKey) {
  EXPECT_THAT(opened("mqtt.vhost = a\nstomp.proxy_protocol = true\nweb_mqtt.ws_path = "
                     "/\nweb_stomp.ssl.certfile = a",
                     "rabbitmq_management"),
              IsEmpty());
  EXPECT_FALSE(loaded_.config.mqtt.is_on);
  EXPECT_FALSE(plugin_runs("rabbitmq_mqtt", loaded_.config));
  EXPECT_EQ(PluginList::by_default().state_of("rabbitmq_mqtt"), PluginState::kNotEnabled);
}

TEST_F(ProtocolKeysTest, APluginOpensItsUsualPortAndThatOfItsDependency) {
  EXPECT_THAT(opened("", "rabbitmq_stomp"), ElementsAre("stomp :61613"));
  EXPECT_THAT(
      opened("", "rabbitmq_web_stomp,rabbitmq_web_mqtt"),
      ElementsAre("mqtt :1883", "stomp :61613", "http/web-mqtt :15675", "http/web-stomp :15674"));
  EXPECT_EQ(warnings(), "");
  EXPECT_THAT(
      opened("mqtt.listeners.tcp = none\nweb_mqtt.tcp.listener = none\nweb_mqtt.ssl.certfile = a",
             "rabbitmq_web_mqtt"),
      ElementsAre("https/web-mqtt :15676"));
  EXPECT_TRUE(loaded_.config.mqtt.is_on);
}

TEST_F(ProtocolKeysTest, AKeyOpensOnlyItsOwnListener) {
  const std::string tls = "ssl_options.certfile = a\nmqtt.listeners.ssl.1 = 8883\n";
  EXPECT_THAT(opened(tls), ElementsAre("mqtt/ssl :8883"));
  EXPECT_THAT(opened(tls, "rabbitmq_mqtt"), ElementsAre("mqtt :1883", "mqtt/ssl :8883"));
  EXPECT_THAT(opened("stomp.listeners.tcp.1 = 127.0.0.1:1", "rabbitmq_stomp"),
              ElementsAre("stomp 127.0.0.1:1"));
  EXPECT_THAT(opened("web_mqtt.tcp.ip = 127.0.0.1\nweb_stomp.port = 2"),
              ElementsAre("http/web-mqtt 127.0.0.1:15675", "http/web-stomp :2"));
}

TEST_F(ProtocolKeysTest, EnabledTakesPrecedenceOverThePlugins) {
  EXPECT_THAT(opened("web_stomp.enabled = true"), ElementsAre("http/web-stomp :15674"));
  EXPECT_THAT(opened("mqtt.enabled = false\nmqtt.listeners.tcp.1 = 1", "rabbitmq_web_mqtt"),
              ElementsAre("http/web-mqtt :15675"));
}

TEST_F(ProtocolKeysTest, TheSessionExpiryOfRabbitMq3YieldsToItsSuccessor) {
  EXPECT_EQ(read("mqtt.subscription_ttl = 1500").mqtt.max_session_expiry, 2U);
  EXPECT_EQ(read("mqtt.subscription_ttl = undefined").mqtt.max_session_expiry, std::nullopt);
  EXPECT_EQ(read("mqtt.max_session_expiry_interval_seconds = 7\nmqtt.subscription_ttl = 1")
                .mqtt.max_session_expiry,
            7U);
}

TEST_F(ProtocolKeysTest, CapitalsAndNoBreakSpacesAreReadAsTheyWereMeant) {
  EXPECT_THAT(opened("mqtt.allow_anonymous = FALSE", "rabbitmq_mqtt"), ElementsAre("mqtt :1883"));
  EXPECT_EQ(read("default_user =\u00a0ann\u200b # copied").defaults.user, "ann");
  EXPECT_THAT(warnings(), HasSubstr("no-break"));
  EXPECT_EQ(read("default_user =\u00a0'\u00a0a#n'").defaults.user, "\u00a0a#n");
}

TEST_F(ProtocolKeysTest, AFaultyValueClosesItsProtocolAndNoOther) {
  const std::string both = "rabbitmq_web_mqtt,rabbitmq_stomp";
  for (const char* line : {"mqtt.allow_anonymous = never", "mqtt.ssl_cert_login = maybe"}) {
    EXPECT_THAT(opened(line, both), ElementsAre("stomp :61613"));
    EXPECT_THAT(warnings(), HasSubstr("the listeners of web_mqtt stay closed"));
    EXPECT_FALSE(loaded_.config.mqtt.is_on);
  }
  EXPECT_THAT(opened("web_mqtt.ssl.cert = x", both), ElementsAre("mqtt :1883", "stomp :61613"));
  EXPECT_THAT(opened("", "rabbitmq_web_stomp",
                     "{rabbitmq_web_stomp, [{ssl_config, [{verify_fun, {a, b}}]}]}"),
              ElementsAre("stomp :61613"));
}

TEST_F(ProtocolKeysTest, ATlsListenerStaysClosedIfItsOptionsCannotBeMet) {
  EXPECT_THAT(opened("stomp.listeners.ssl.1 = 61614", "rabbitmq_stomp"),
              ElementsAre("stomp :61613"));
  EXPECT_THAT(warnings(), HasSubstr("TLS needs ssl_options.certfile"));
  EXPECT_THAT(opened("web_mqtt.ssl.port = 1\nweb_mqtt.ssl.certfile = a", "rabbitmq_trust_store"),
              IsEmpty());
}

TEST_F(ProtocolKeysTest, EachProtocolHasItsOwnSocketOptions) {
  const Config& config = read(
      "mqtt.proxy_protocol = true\nstomp.tcp_listen_options.backlog = 7\nweb_stomp.tcp.backlog = 8",
      "rabbitmq_mqtt,rabbitmq_web_stomp");
  std::vector<std::pair<bool, int>> options;
  for (const PlannedListener& each : plan_listeners(config))
    options.emplace_back(each.proxy_protocol, each.sockets.backlog);
  EXPECT_THAT(options, ElementsAre(std::pair(true, kCrowdBacklog), std::pair(false, 7),
                                   std::pair(false, 8)));
}

TEST_F(ProtocolKeysTest, NumbersBeyondTheProtocolsRangeCountAsItsLargest) {
  const MqttConfig& mqtt =
      read("mqtt.prefetch = 100000\nmqtt.max_session_expiry_interval_seconds = infinity").mqtt;
  EXPECT_EQ(mqtt.prefetch, 65'535);
  EXPECT_EQ(mqtt.max_session_expiry, std::nullopt);
}

TEST_F(ProtocolKeysTest, TheNoopStoreRetainsNothing) {
  EXPECT_EQ(
      read("mqtt.retained_message_store = "
           "rabbit_mqtt_retained_msg_store_noop\nmqtt.retained_message_store.max_messages = 5")
          .mqtt.max_retained_messages,
      0U);
}

TEST_F(ProtocolKeysTest, ErlangTermsMeanTheSameAsKeys) {
  const Config by_keys = read(R"(
    mqtt.listeners.tcp.1 = 127.0.0.1:1884
    mqtt.allow_anonymous = false
    mqtt.retained_message_store.max_messages = infinity
    mqtt.message_interceptors.incoming.set_client_id_annotation.enabled = true
    stomp.listeners.tcp = none
    stomp.default_user = a
    stomp.default_pass = b
    web_mqtt.tcp.listener = none
    web_stomp.ssl.port = 15673
    web_stomp.ssl.certfile = c
    web_stomp.allow_origins.1 = https://example.com
    web_stomp.ws_opts.compress = true)",
                              "rabbitmq_web_mqtt,rabbitmq_stomp");
  const Config& by_terms = read("", "rabbitmq_web_mqtt,rabbitmq_stomp", R"(
    {rabbitmq_mqtt, [{tcp_listeners, [{"127.0.0.1", 1884}]}, {allow_anonymous, false},
                     {retained_message_store_max_messages, infinity},
                     {message_interceptors, [{rabbit_mqtt_msg_interceptor_client_id, #{}}]}]},
    {rabbitmq_stomp, [{tcp_listeners, []}, {default_user, [{login, "a"}, {passcode, <<"b">>}]}]},
    {rabbitmq_web_mqtt, [{tcp_config, []}]},
    {rabbitmq_web_stomp, [{ssl_config, [{port, 15673}, {certfile, "c"}]},
                          {allow_origins, ["https://example.com"]},
                          {cowboy_ws_opts, [{compress, true}]}]})");
  EXPECT_EQ(warnings(), "");
  EXPECT_TRUE(by_terms == by_keys);
  EXPECT_TRUE(by_terms.mqtt.annotates_client_id && by_terms.web_stomp.tls &&
              by_terms.web_mqtt.empty());
  EXPECT_THAT(by_terms.web_stomp.origins, ElementsAre("https://example.com"));
}

TEST_F(ProtocolKeysTest, TheDefaultListOfPluginsFollowsTheDependenciesOfListeners) {
  PluginList list = PluginList::by_default();
  list.names.emplace("rabbitmq_web_mqtt");
  EXPECT_EQ(list.state_of("rabbitmq_mqtt"), PluginState::kImplicit);
  list.disable("rabbitmq_mqtt");
  EXPECT_EQ(list, PluginList::by_default());
}

TEST_F(ProtocolKeysTest, AMisspeltKeyIsCalledUnknownAndAKeyOfRabbitMqIsNot) {
  read(
      "mqtt.prefech = 5\nstomp.tcp_listen_options.bufer = 1\nweb_mqtt.nonsense = 1\n"
      "mqtt.num_acceptors.tcp = 5\nstomp.tcp_listen_options.buffer = 1\n"
      "web_stomp.ssl.honor_ecc_order = true\n");
  EXPECT_EQ(warnings(),
            "unknown key 'mqtt.prefech' is ignored; did you mean 'mqtt.prefetch'?\n"
            "unknown key 'stomp.tcp_listen_options.bufer' is ignored; did you mean "
            "'stomp.tcp_listen_options.buffer'?\n"
            "unknown key 'web_mqtt.nonsense' is ignored\n"
            "mqtt.num_acceptors.tcp: this RabbitMQ key has no effect in Coney\n"
            "stomp.tcp_listen_options.buffer: this RabbitMQ key has no effect in Coney\n"
            "web_stomp.ssl.honor_ecc_order: this RabbitMQ key has no effect in Coney\n");
}

// ---- the stream protocol ----

TEST_F(ProtocolKeysTest, EitherStreamPluginOpensTheUsualPort) {
  EXPECT_THAT(opened("stream.advertised_host = a"), IsEmpty());
  EXPECT_FALSE(plugin_runs("rabbitmq_stream", loaded_.config));
  EXPECT_THAT(opened("", "rabbitmq_stream"), ElementsAre("stream :5552"));
  EXPECT_THAT(opened("", "rabbitmq_stream_management"), ElementsAre("stream :5552"));
  EXPECT_TRUE(plugin_runs("rabbitmq_stream_management", loaded_.config));
  EXPECT_THAT(opened("ssl_options.certfile = a\nstream.listeners.ssl.1 = 5551"),
              ElementsAre("stream/ssl :5551"));
  EXPECT_EQ(warnings(), "");
}

TEST_F(ProtocolKeysTest, NoStreamKeyKeepsANodeFromStarting) {
  EXPECT_THAT(opened("stream.frame_max = large", "rabbitmq_stream"), IsEmpty());
  EXPECT_THAT(warnings(), HasSubstr("the listeners of stream stay closed"));
  EXPECT_THAT(opened("stream.hartbeat = 5\nstream.replication.port_range.min = 6000\n"
                     "stream.num_acceptors.tcp = 5",
                     "rabbitmq_stream"),
              ElementsAre("stream :5552"));
  EXPECT_EQ(warnings(),
            "unknown key 'stream.hartbeat' is ignored; did you mean 'stream.heartbeat'?\n"
            "stream.replication.port_range.min: this RabbitMQ key has no effect in Coney\n"
            "stream.num_acceptors.tcp: this RabbitMQ key has no effect in Coney\n");
}

TEST_F(ProtocolKeysTest, StreamSettingsThatCannotWorkGetAWarning) {
  for (const std::string line :
       {"advertised_host = 0.0.0.0", "advertised_tls_host = ::", "advertised_host = a:5552",
        "advertised_host = http://a", "advertised_host = 10.0.0.256", "frame_max = 100"}) {
    EXPECT_THAT(opened("stream." + line, "rabbitmq_stream"), ElementsAre("stream :5552"));
    EXPECT_THAT(warnings(), HasSubstr(line.substr(0, line.find(' ')) + ": ")) << line;
  }
  for (const std::string host : {"a_1.b-c.example.", "10.0.0.1", "::1"}) {
    read("stream.advertised_host = " + host);
    EXPECT_EQ(warnings(), "") << host;
  }
}

TEST_F(ProtocolKeysTest, KeysAndTermsSetTheStreamProtocol) {
  const Config by_keys = read(R"(
    stream.listeners.tcp.1 = 127.0.0.1:5553
    stream.advertised_host = a
    stream.advertised_port = 1
    stream.advertised_tls_host = b
    stream.frame_max = 0
    stream.initial_frame_max = 2
    stream.heartbeat = 3
    stream.connection_negotiation_step_timeout = 4
    stream.initial_credits = 5
    stream.max_connections = 6
    stream.max_super_stream_partitions = infinity
    stream.max_uncompressed_sub_entry_batch_size = 7
    stream.ssl_cert_login = true)");
  using namespace std::chrono_literals;
  EXPECT_TRUE(by_keys.stream ==
              (StreamConfig{"a", "b", 1, 0, 0, 2, 3s, 4ms, 10s, 60s, 5, 5, 6, {}, 7, true}));
  const Config& by_terms = read("", "", R"(
    {rabbitmq_stream, [{tcp_listeners, [{"127.0.0.1", 5553}]}, {advertised_host, <<"a">>},
                       {advertised_port, 1}, {advertised_tls_host, "b"},
                       {advertised_tls_port, undefined}, {frame_max, 0}, {initial_frame_max, 2},
                       {heartbeat, 3}, {connection_negotiation_step_timeout, 4},
                       {initial_credits, 5}, {max_connections, 6},
                       {max_super_stream_partitions, infinity}, {ssl_listen_options, []},
                       {max_uncompressed_sub_entry_batch_size, 7}, {ssl_cert_login, true}]})");
  EXPECT_EQ(warnings(), "");
  EXPECT_TRUE(by_terms == by_keys);
}

// ---- AMQP 1.0 ----

TEST_F(ProtocolKeysTest, KeysAndTermsSetTheLimitsOfAmqp10) {
  const Config& config = read(
      "session_max_per_connection = 3\nlink_max_per_session = 4\nmax_message_size = 5000\n"
      "amqp10.unwrap_values = true\n",
      "rabbitmq_amqp1_0",
      "{rabbit, [{max_link_credit, 6}, {max_incoming_window, 7},"
      "{permit_deprecated_features, #{amqp_address_v1 => false}}]}");
  EXPECT_EQ(config.amqp10, (Amqp10Config{.session_max = 3,
                                         .link_max = 4,
                                         .max_link_credit = 6,
                                         .max_incoming_window = 7,
                                         .max_message_size = 5000,
                                         .permits_old_addresses = false,
                                         .unwraps_values = true}));
  EXPECT_EQ(warnings(), "");
}

TEST_F(ProtocolKeysTest, Amqp10OffersAnonymousUnlessTheMechanismsLeaveItOut) {
  EXPECT_TRUE(read("").amqp10.offers_anonymous);
  EXPECT_THAT(loaded_.config.auth_mechanisms, ElementsAre("PLAIN", "AMQPLAIN"));
  EXPECT_FALSE(read("auth_mechanisms.1 = PLAIN\n").amqp10.offers_anonymous);
  EXPECT_FALSE(read("", "", "{rabbit, [{auth_mechanisms, ['EXTERNAL']}]}").amqp10.offers_anonymous);
  EXPECT_TRUE(read("auth_mechanisms.1 = ANONYMOUS\n").amqp10.offers_anonymous);
}

TEST_F(ProtocolKeysTest, WhatEarlierReleasesIgnoredOfAmqp10GivesAWarningAndNoError) {
  const Config& config = read(
      "session_max_per_connection = 0\namqp1_0.default_user = ann\n"
      "deprecated_features.permit.amqp_address_v1 = perhaps\n");
  EXPECT_EQ(config.amqp10, Amqp10Config{});
  EXPECT_THAT(warnings(), HasSubstr("from 1 to 65535; the setting is ignored"));
  EXPECT_THAT(warnings(),
              HasSubstr("no effect in Coney; as in RabbitMQ 4, set anonymous_login_user"));
  EXPECT_THAT(warnings(), HasSubstr("amqp_address_v1: 'perhaps' is not valid"));
}

}  // namespace
}  // namespace coney
