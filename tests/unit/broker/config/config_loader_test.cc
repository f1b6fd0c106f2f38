#include "broker/config/loader/config_loader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <random>

#include "broker/config/config_key.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

LoadedConfig load(std::string_view text, Environment environment = {},
                  std::vector<std::string> overrides = {}) {
  return load_config_text(text, {"coney.conf", std::move(environment), std::move(overrides)});
}

// The configuration from a text that has to be without errors.
Config valid(std::string_view text, Environment environment = {},
             std::vector<std::string> overrides = {}) {
  LoadedConfig loaded = load(text, std::move(environment), std::move(overrides));
  for (const Diagnostic& error : loaded.errors) ADD_FAILURE() << to_string(error);
  return loaded.config;
}

std::string only_error(std::string_view text) {
  const LoadedConfig loaded = load(text);
  EXPECT_THAT(loaded.errors, SizeIs(1));
  return loaded.errors.empty() ? "" : to_string(loaded.errors[0]);
}

std::string only_warning(std::string_view text, Environment environment = {}) {
  const LoadedConfig loaded = load(text, std::move(environment));
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, SizeIs(1));
  return loaded.warnings.empty() ? "" : to_string(loaded.warnings[0]);
}

std::string last_warning(std::string_view text) {
  const LoadedConfig loaded = load(text);
  return loaded.warnings.empty() ? "" : to_string(loaded.warnings.back());
}

// --- the table -----------------------------------------------------------------------------------

TEST(ConfigTable, FallbacksAreTheDefaultsOfTheStruct) {
  const Config defaults = valid("");
  for (const ConfigKey& row : config_keys()) {
    const auto value = parse_value(row.value, row.fallback);
    const bool list = row.key.find('$') != row.key.npos;
    if (row.fallback.empty() || list || !value || row.key == "data_dir" || row.key == "log.dir" ||
        row.key == "nodename" || row.key == "cluster_name") {
      continue;
    }
    Config config = valid("", {}, {std::string(row.key) + "=" + std::string(row.fallback)});
    if (row.key == "max_message_size") config.amqp10 = {};  // AMQP 1.0 has a default of its own.
    const bool said_level = row.key == "log.default.level";
    EXPECT_EQ(config == defaults, !said_level) << row.key;
  }
}

TEST(ConfigTable, ListDefaultsAreTheDefaultsOfTheStruct) {
  const Config defaults = valid("");
  EXPECT_EQ(defaults, valid("listeners.tcp.default = 5672"));
  EXPECT_EQ(defaults.auth_mechanisms,
            valid("auth_mechanisms.1 = PLAIN\nauth_mechanisms.2 = AMQPLAIN").auth_mechanisms);
  EXPECT_EQ(defaults, valid("ssl_options.versions.1 = tlsv1.3\nssl_options.versions.2 = tlsv1.2"));
  EXPECT_EQ(defaults, valid("loopback_users.guest = true"));
  EXPECT_EQ(defaults, valid("default_user_tags.administrator = true"));
}

TEST(ConfigTable, EveryRowIsComplete) {
  for (const ConfigKey& row : config_keys()) {
    EXPECT_NE(row.set, nullptr) << row.key;
    EXPECT_FALSE(row.help.empty()) << row.key;
    const bool has_choices = !row.value.choices.empty() || !row.refusal.empty();
    EXPECT_EQ(row.value.type == ValueType::kChoice, has_choices) << row.key;
  }
}

TEST(ConfigTable, EveryRowIsFoundByItsOwnKeyAndVariable) {
  for (const ConfigKey& row : config_keys()) {
    const auto match = find_key(row.key);
    ASSERT_TRUE(match) << row.key;
    EXPECT_EQ(match->row, &row) << row.key;
    std::string variable(row.key);
    for (char& c : variable) c = c == '.' ? '_' : static_cast<char>(std::toupper(c));
    std::erase(variable, '$');
    const auto matches = find_environment_key(variable);
    ASSERT_THAT(matches, SizeIs(1)) << variable;
    EXPECT_EQ(matches[0].row, &row) << variable;
  }
}

TEST(ConfigTable, NoKeyIsBothUnderstoodAndWithoutEffect) {
  for (const std::string_view key : known_keys_without_effect()) {
    if (key.find('$') != key.npos || key.find('*') != key.npos) continue;
    const auto match = find_key(key);
    ASSERT_TRUE(match) << key;
    EXPECT_EQ(match->row, nullptr) << key;
  }
}

// --- the file ------------------------------------------------------------------------------------

TEST(ConfFile, CommentsBlankLinesAndSpacesAreSkipped) {
  EXPECT_EQ(
      valid("# heading\n\n  heartbeat = 30 # seconds\r\n\tframe_max=8192\n").heartbeat.count(), 30);
}

TEST(ConfFile, SingleQuotesKeepHashAndBlanks) {
  EXPECT_EQ(valid("default_pass = ' a#b ' # why not\n").defaults.password, " a#b ");
}

TEST(ConfFile, DoubleQuotesArePartOfTheValueWithAWarning) {
  EXPECT_THAT(only_warning("default_user = \"bob\""), HasSubstr("coney.conf:1: default_user"));
  EXPECT_EQ(load("default_user = \"bob\"").config.defaults.user, "\"bob\"");
}

TEST(ConfFile, DollarNamesTheEnvironmentOrAnotherKey) {
  EXPECT_EQ(valid("default_pass = a$(SEED)b", {{"SEED", "x"}}).defaults.password, "axb");
  EXPECT_EQ(valid("default_pass = 'a $(SEED)#'", {{"SEED", "x"}}).defaults.password, "a x#");
  EXPECT_EQ(valid("default_user = eve\ndefault_pass = $(default_user)").defaults.password, "eve");
  EXPECT_EQ(valid("default_pass = $(default_user)\ndefault_user = eve").defaults.password, "eve");
  EXPECT_THAT(only_error("default_pass = $(SEED)"), HasSubstr("$(SEED) is not set"));
}

TEST(ConfFile, DollarInQuotesThatNamesNothingStays) {
  EXPECT_EQ(valid("default_pass = 'a$(b)c'").defaults.password, "a$(b)c");
}

TEST(ConfFile, KeysThatReferToEachOtherAreAnError) {
  EXPECT_THAT(load("default_user = $(default_pass)\ndefault_pass = $(default_user)").errors,
              testing::Each(testing::Field(&Diagnostic::message, HasSubstr("refers to itself"))));
}

TEST(ConfFile, ThreeQuotesHoldLinesAndQuotes) {
  const LoadedConfig loaded =
      load("default_pass = '''\nit's\n#2\n''' # behind\nheartbeat = 7\nheartbeat = x\n");
  EXPECT_EQ(loaded.config.defaults.password, "it's\n#2");
  EXPECT_EQ(loaded.config.heartbeat.count(), 7);
  ASSERT_THAT(loaded.errors, SizeIs(1));
  EXPECT_EQ(loaded.errors[0].where, "coney.conf:6");
}

TEST(ConfFile, IsReadAsEditorsSaveIt) {
  using namespace std::string_literals;
  EXPECT_EQ(valid("\xEF\xBB\xBFheartbeat = 7\r\n").heartbeat.count(), 7);
  EXPECT_EQ(valid("# old\rheartbeat = 7\r").heartbeat.count(), 7);
  EXPECT_EQ(valid("\xFF\xFEs\0h\0a\0r\0d\0s\0=\0\x33\0\n\0"s).shards, 3u);
  EXPECT_EQ(valid("\xFE\xFF\0s\0h\0a\0r\0d\0s\0=\0\x33"s).shards, 3u);
}

TEST(ConfFile, OtherEncodingsAreRefusedWithTheirPlace) {
  EXPECT_THAT(only_error("\n  cluster_name = M\xFCller"),
              testing::StartsWith("coney.conf:2: column 19: byte 0xFC is not UTF-8"));
  EXPECT_EQ(valid("# f\xFCr alle\ncluster_name = M\xC3\xBCller").cluster_name, "M\xC3\xBCller");
}

TEST(ConfFile, ErlangTermsAreNamedAsSuch) {
  EXPECT_THAT(only_error("%% old\n[{rabbit, [\n  {tcp_listeners, [5672]}\n]}]."),
              HasSubstr("Erlang terms"));
}

TEST(ConfFile, LaterLineWinsWithAWarning) {
  EXPECT_EQ(valid("heartbeat = 1\nheartbeat = 2").heartbeat.count(), 2);
  EXPECT_EQ(only_warning("heartbeat = 1\nheartbeat = 2"),
            "coney.conf:2: heartbeat replaces the value from line 1");
}

TEST(ConfFile, EscapedDotBelongsToTheName) {
  EXPECT_THAT(valid("loopback_users.a\\.b = true").loopback_users, ElementsAre("guest", "a.b"));
}

TEST(ConfFile, MalformedLinesAreErrorsWithTheirLine) {
  EXPECT_EQ(only_error("\nheartbeat\n"), "coney.conf:2: expected: key = value");
  EXPECT_EQ(only_error("heartbeat ="), "coney.conf:1: heartbeat: the value is missing");
  EXPECT_THAT(only_error("default_pass = 'x"), HasSubstr("the closing quote is missing"));
  EXPECT_THAT(only_error("default_pass = 'x' y"), HasSubstr("text after the closing quote"));
  EXPECT_THAT(only_error("a b = 1"), HasSubstr("'a b' is not a valid key"));
}

// --- what is wrong is said at once ---------------------------------------------------------------

TEST(ConfigLoader, UnknownKeyIsAnErrorWithASuggestion) {
  EXPECT_EQ(only_error("frame_maxx = 1"),
            "coney.conf:1: unknown key 'frame_maxx'; did you mean 'frame_max'?");
  EXPECT_EQ(only_error("zzz.yyy = 1"), "coney.conf:1: unknown key 'zzz.yyy'");
}

TEST(ConfigLoader, ListOfNodesNeedsASecretAndMayLeaveOutThisNode) {
  const std::string nodes =
      "cluster_formation.classic_config.nodes.2 = rabbit@b\n"
      "cluster_formation.classic_config.nodes.1 = rabbit@a\nnodename = rabbit@c\n";
  const ClusterConfig cluster = valid(nodes + "cluster.secret = x").cluster;
  EXPECT_THAT(cluster.nodes, ElementsAre("rabbit@a", "rabbit@b"));
  EXPECT_EQ(cluster.discovery_fault, "");
  if (std::filesystem::exists("/var/lib/rabbitmq/.erlang.cookie")) GTEST_SKIP();
  EXPECT_THAT(only_warning(nodes), HasSubstr("cluster.secret is not set"));
  EXPECT_THAT(load(nodes).config.cluster.discovery_fault, HasSubstr("cluster.secret is not set"));
}

TEST(ConfigLoader, DiscoveryThatCannotWorkIsNeverPassedOver) {
  for (const std::string backend : {"consul", "rabbit_peer_discovery_aws", "dns", "k8s"}) {
    const LoadedConfig loaded = load(
        "cluster.secret = x\nnodename = rabbit@host\n"
        "cluster_formation.peer_discovery_backend = " +
        backend);
    EXPECT_THAT(loaded.config.cluster.discovery_fault, HasSubstr(backend));
    EXPECT_THAT(loaded.warnings, SizeIs(1));
  }
}

TEST(ConfigLoader, PodsFindTheSeedAndEachOtherByTheirOwnName) {
  const std::string lines =
      "cluster.secret = x\ncluster_formation.peer_discovery_backend = rabbit_peer_discovery_k8s\n"
      "nodename = rabbit@mq-2-server-11.mq-2-nodes.shop-1\n";
  EXPECT_EQ(valid(lines).cluster.seed_node, "rabbit@mq-2-server-0.mq-2-nodes.shop-1");
  const ClusterConfig later = valid(lines +
                                    "cluster_formation.k8s.ordinal_start = 10\n"
                                    "cluster_formation.target_cluster_size_hint = 2")
                                  .cluster;
  EXPECT_THAT(later.nodes, ElementsAre(later.seed_node, "rabbit@mq-2-server-11.mq-2-nodes.shop-1"));
  EXPECT_EQ(later.seed_node, "rabbit@mq-2-server-10.mq-2-nodes.shop-1");
  const ClusterConfig named = valid(lines + "cluster_formation.k8s.seed_node = rabbit@a").cluster;
  EXPECT_EQ(named.seed_node, "rabbit@a");
  EXPECT_THAT(named.nodes, testing::Contains("rabbit@a"));
}

TEST(ConfigLoader, DiscoveryRetriesMayBeUnlimited) {
  EXPECT_EQ(valid("cluster.secret = x\ncluster_formation.discovery_retry_limit = unlimited")
                .cluster.discovery_retries,
            std::nullopt);
}

TEST(ConfigLoader, CookieComesFromVariablesAndIsNeverRepeated) {
  Environment environment{{"RABBITMQ_ERLANG_COOKIE", "first"}};
  EXPECT_EQ(valid("data_dir = /absent", environment).cluster.secret, "first");
  environment["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"] = "+S 2 -setcookie 'second' +A 4";
  EXPECT_EQ(valid("data_dir = /absent", environment).cluster.secret, "second");
  EXPECT_THAT(only_warning("", environment), testing::Not(HasSubstr("second")));
  EXPECT_EQ(valid("cluster.secret = own", environment).cluster.secret, "own");
}

TEST(ConfigLoader, LinksListenOnTheDistributionInterfaceUnlessTheyHaveTheirOwnAddress) {
  const std::string lines = "cluster.secret = x\ndistribution.listener.interface = 127.0.0.2\n";
  EXPECT_EQ(valid(lines).cluster.ip, "127.0.0.2");
  EXPECT_EQ(valid("cluster.ip = 127.0.0.3\n" + lines).cluster.ip, "127.0.0.3");
  EXPECT_EQ(valid(lines + "cluster.ip = 127.0.0.3").cluster.ip, "127.0.0.3");
}

TEST(ConfigLoader, KnownKeyWithoutEffectIsAWarning) {
  EXPECT_EQ(only_warning("hipe_compile = true"),
            "coney.conf:1: hipe_compile: this RabbitMQ key has no effect in Coney");
  EXPECT_THAT(only_warning("management.tcp.compress = true"), HasSubstr("management.tcp.compress"));
  EXPECT_THAT(only_warning("auth_amqp.username = a"), HasSubstr("no effect"));
  EXPECT_THAT(only_warning("cluster_formation.aws.region = north"), HasSubstr("no effect"));
  EXPECT_THAT(only_warning("log.connection.file = c.log"), HasSubstr("no effect"));
}

TEST(ConfigLoader, BadValueSaysWhatIsAccepted) {
  EXPECT_EQ(only_error("heartbeat = soon"),
            "coney.conf:1: heartbeat: 'soon' is not valid, expected an integer from 0 to 65535");
  EXPECT_THAT(only_error("frame_max = 4095"), HasSubstr("0 or a number of bytes from 4096"));
  EXPECT_THAT(only_error("ssl_options.verify = yes"), HasSubstr("verify_none or verify_peer"));
  EXPECT_THAT(only_error("log.console.level = loud"), HasSubstr("debug, info"));
}

TEST(ConfigLoader, AllErrorsAreReportedAtOnce) {
  EXPECT_THAT(load("heartbeat = x\nnothing\nfoo = 1\nlog.console = maybe",
                   {{"CONEY_FRAME_MAX", "1"}}, {"bar=1"})
                  .errors,
              SizeIs(6));
}

TEST(ConfigLoader, SecretsAreNeverRepeated) {
  const LoadedConfig loaded = load("default_pass = encrypted:c2VjcmV0");
  ASSERT_THAT(loaded.errors, SizeIs(1));
  EXPECT_THAT(to_string(loaded.errors[0]),
              testing::StartsWith("coney.conf:1: default_pass: the value cannot be decrypted"));
  EXPECT_THAT(only_error("definitions.https.url = https://eve:secret@example/d.json"),
              testing::Not(HasSubstr("secret")));
}

// Release 0.2.0 started with any of these lines.
TEST(ConfigLoader, AFaultInTheKeysOfAnUnusedBackendIsAWarning) {
  EXPECT_THAT(only_warning("auth_ldap.port = none"), HasSubstr("is not valid"));
  EXPECT_THAT(only_warning("auth_oauth2.https.crl_check = true"), HasSubstr("is not supported"));
  EXPECT_THAT(only_warning("management.oauth_response_type = token"), HasSubstr("is not valid"));
}

// A node that overlooked one of these would be more open than its configuration says.
TEST(ConfigLoader, WhatDecidesWhoGetsInIsInEffectOrRefused) {
  EXPECT_THAT(only_error("auth_backends.1 = ldap"), HasSubstr("auth_ldap.servers must name"));
  EXPECT_THAT(only_error("auth_backends.1 = rabbit_auth_backend_amqp"), HasSubstr("is not valid"));
  EXPECT_THAT(only_warning("management.oauth_enabled = true"),
              HasSubstr("needs the backend oauth2"));
  for (const char* line :
       {"auth_backends.1 = http\nauth_http.ssl_options.crl_check = peer",
        "auth_backends.1 = ldap\nauth_ldap.servers.1 = a\nauth_ldap.queries.vhost = x",
        "ssl_options.key.RSAPrivateKey = x", "trust_store.url = https://certificates.example"}) {
    EXPECT_THAT(only_error(line), HasSubstr("is not supported: ")) << line;
  }
  for (const char* line :
       {"auth_backends.1 = internal", "auth_backends.2 = rabbit_auth_backend_internal",
        "definitions.import_backend = local_filesystem", "ssl_options.crl_check = false",
        "management.oauth_enabled = false"}) {
    EXPECT_THAT(load(line).warnings, IsEmpty()) << line;
    valid(line);
  }
}

// --- precedence ----------------------------------------------------------------------------------

TEST(ConfigLoader, EnvironmentWinsOverTheFileAndFlagsOverBoth) {
  const Environment environment = {{"CONEY_HEARTBEAT", "2"}, {"CONEY_CHANNEL_MAX", "2"}};
  const Config config =
      valid("heartbeat = 1\nchannel_max = 1\nshards = 1", environment, {"channel_max=3"});
  EXPECT_EQ(config.heartbeat.count(), 2);
  EXPECT_EQ(config.channel_max, 3);
  EXPECT_EQ(config.shards, 1u);
}

TEST(ConfigLoader, EnvironmentNamesKeysWithWildcards) {
  const Config config = valid("", {{"CONEY_LISTENERS_TCP_DEFAULT", "5673"},
                                   {"CONEY_LOG_CONNECTION_LEVEL", "debug"},
                                   {"CONEY_LOG_CONSOLE_LEVEL", "error"},
                                   {"CONEY_LOOPBACK_USERS_GUEST", "false"},
                                   {"CONEY_DATA_DIR", "/d"},
                                   {"CONEY_DEFAULT_USER", "eve"},
                                   {"CONEY_DEFAULT_USER_TAGS_MONITORING", "true"}});
  EXPECT_THAT(config.tcp_listeners, ElementsAre(Listener{"default", "", 5673}));
  EXPECT_EQ(config.log.category_level[static_cast<size_t>(log::Category::kConnection)],
            log::Level::kDebug);
  EXPECT_EQ(config.log.console_level, log::Level::kError);
  EXPECT_THAT(config.loopback_users, IsEmpty());
  EXPECT_EQ(config.data_dir, "/d");
  EXPECT_EQ(config.defaults.user, "eve");
  EXPECT_THAT(config.defaults.tags, ElementsAre("monitoring"));
}

TEST(ConfigLoader, RabbitMqsVariablesAreSettings) {
  const Config config = valid("default_user = eve\nheartbeat = 1",
                              {{"RABBITMQ_DEFAULT_USER", "bob"},
                               {"RABBITMQ_DEFAULT_PASS", "secret"},
                               {"RABBITMQ_DEFAULT_VHOST", "qa"},
                               {"RABBITMQ_NODENAME", "hare@host"},
                               {"RABBITMQ_NODE_PORT", "5673"},
                               {"RABBITMQ_NODE_IP_ADDRESS", "127.0.0.1"},
                               {"RABBITMQ_LOGS", "/l/a.log"},
                               {"RABBITMQ_LOG", "debug,connection=error,+color"}});
  EXPECT_EQ(config.defaults.user, "bob");
  EXPECT_EQ(config.defaults.password, "secret");
  EXPECT_EQ(config.defaults.vhost, "qa");
  EXPECT_EQ(config.node_name, "hare@host");
  EXPECT_THAT(config.tcp_listeners, ElementsAre(Listener{"default", "127.0.0.1", 5673}));
  EXPECT_EQ(config.log.file, "/l/a.log");
  EXPECT_FALSE(config.log.console);
  EXPECT_EQ(config.log.category_level[static_cast<size_t>(log::Category::kDefault)],
            log::Level::kDebug);
  EXPECT_EQ(config.log.category_level[static_cast<size_t>(log::Category::kConnection)],
            log::Level::kError);
}

TEST(ConfigLoader, RabbitMqsVariablesYieldToOurs) {
  const Environment environment = {{"RABBITMQ_DEFAULT_USER", "bob"}, {"CONEY_DEFAULT_USER", "eve"}};
  EXPECT_EQ(valid("", environment).defaults.user, "eve");
}

TEST(ConfigLoader, ListenersOfTheFileWinOverRabbitMqsPort) {
  EXPECT_THAT(valid("listeners.tcp.a = 1", {{"RABBITMQ_NODE_PORT", "2"}}).tcp_listeners,
              ElementsAre(Listener{"a", "", 1}));
}

TEST(ConfigLoader, ShortNodeNameGetsTheHost) {
  EXPECT_THAT(valid("", {{"RABBITMQ_NODENAME", "hare"}}).node_name, testing::StartsWith("hare@"));
}

TEST(ConfigLoader, VariablesThatMeanNothingHereAreNamed) {
  EXPECT_EQ(
      only_warning("", {{"RABBITMQ_PLUGINS_DIR", "/p"}, {"RABBITMQ_SERVICE_HOST", "10.0.0.1"}}),
      "RABBITMQ_PLUGINS_DIR: this variable has no effect in Coney");
  EXPECT_THAT(load("", {{"CONEY_PORT_5672_TCP", "tcp://10.0.0.1:5672"}}).warnings, IsEmpty());
  const LoadedConfig loaded = load("", {{"RABBITMQ_SSL_CERTFILE", "/c"}});
  ASSERT_THAT(loaded.errors, SizeIs(1));
  EXPECT_EQ(loaded.errors[0].where, "RABBITMQ_SSL_CERTFILE");
}

TEST(ConfigLoader, UnknownVariableIsAWarning) {
  EXPECT_EQ(only_warning("", {{"CONEY_FROB", "1"}, {"PATH", "/bin"}, {"CONEY_CONFIG", "x"}}),
            "CONEY_FROB: the variable matches no configuration key and is ignored");
}

TEST(ConfigLoader, OverrideNeedsAKeyAndAValue) {
  EXPECT_THAT(load("", {}, {"heartbeat"}).errors, SizeIs(1));
  EXPECT_THAT(load("", {}, {"=1"}).errors, SizeIs(1));
  EXPECT_THAT(load("", {}, {"heartbeat="}).errors, SizeIs(1));
}

// --- meaning -------------------------------------------------------------------------------------

TEST(ConfigLoader, ListenersTakePortsAndAddresses) {
  const Config config = valid(
      "listeners.tcp.1 = 5673\nlisteners.tcp.2 = 127.0.0.1:5674\nlisteners.tcp.3 = [::1]:5675\n"
      "listeners.tcp.10 = ::1:5676\n");
  EXPECT_THAT(config.tcp_listeners,
              ElementsAre(Listener{"1", "", 5673}, Listener{"2", "127.0.0.1", 5674},
                          Listener{"3", "::1", 5675}, Listener{"10", "::1", 5676}));
  EXPECT_THAT(only_error("listeners.tcp.1 = example.org:5672"), HasSubstr("literal IP address"));
  EXPECT_THAT(only_error("listeners.tcp.1 = 70000"), HasSubstr("expected a port"));
  EXPECT_THAT(only_error("listeners.tcp.1 = :5672"), HasSubstr("expected a port"));
}

TEST(ConfigLoader, NoneRemovesAllTcpListeners) {
  EXPECT_THAT(valid("listeners.tcp = none\nlisteners.tcp.a = 1").tcp_listeners, IsEmpty());
}

TEST(ConfigLoader, TlsListenerNeedsItsCertificates) {
  EXPECT_THAT(load("listeners.ssl.1 = 5671\nssl_options.verify = verify_peer").errors, SizeIs(2));
  const Config config = valid(
      "listeners.ssl.1 = 5671\nssl_options.certfile = /c\nssl_options.keyfile = /k\n"
      "ssl_options.verify = verify_peer\nssl_options.cacertfile = /a\n"
      "ssl_options.ciphers.2 = B\nssl_options.ciphers.1 = A");
  EXPECT_EQ(config.tls.verify, TlsConfig::Verify::kPeer);
  EXPECT_THAT(config.tls.ciphers, ElementsAre("A", "B"));
  EXPECT_THAT(config.tls_listeners, ElementsAre(Listener{"1", "", 5671}));
}

constexpr std::string_view kCertificate = "ssl_options.certfile = /c\nssl_options.keyfile = /k\n";

TEST(ConfigLoader, ManagementListenerSpeaksTlsWithTheBrokersCertificate) {
  const ManagementConfig management =
      valid(std::string(kCertificate) +
            "ssl_options.verify = verify_peer\nssl_options.cacertfile = /a\n"
            "management.listener.port = 15671\nmanagement.listener.ip = 127.0.0.1\n"
            "management.listener.ssl = true\nmanagement.listener.server.idle_timeout = 1000")
          .management;
  EXPECT_EQ(management.tcp, std::nullopt);
  EXPECT_EQ(management.tls_listener, (Listener{"https", "127.0.0.1", 15671}));
  EXPECT_EQ(management.tls.certificate_file, "/c");
  EXPECT_EQ(management.tls.verify, TlsConfig::Verify::kNone);
  EXPECT_EQ(management.https.step, std::chrono::seconds(1));
}

TEST(ConfigLoader, ManagementListenerHasTlsOptionsOfItsOwn) {
  const ManagementConfig management =
      valid(std::string(kCertificate) +
            "management.listener.ssl = true\nmanagement.listener.ssl_opts.certfile = /own\n"
            "management.listener.ssl_opts.versions.1 = tlsv1.3\nmanagement.tcp.port = 15672")
          .management;
  EXPECT_EQ(management.tls.certificate_file, "/own");
  EXPECT_EQ(management.tls.key_file, "");
  EXPECT_THAT(management.tls.versions, ElementsAre("tlsv1.3"));
  EXPECT_EQ(management.tls_listener->port, 15672);
  EXPECT_EQ(management.tcp, (Listener{"http", "", 15672}));
}

TEST(ConfigLoader, ManagementListenerTakesTheOptionsOfManagementSsl) {
  const std::string lines =
      "management.listener.ssl = true\nmanagement.listener.port = 443\n"
      "management.ssl.certfile = /api\n";
  const ManagementConfig management = valid(std::string(kCertificate) + lines).management;
  EXPECT_EQ(management.tls_listener, (Listener{"https", "", 443}));
  EXPECT_EQ(management.tls.certificate_file, "/api");
  EXPECT_EQ(management.tcp, std::nullopt);
  EXPECT_THAT(only_error(lines + "management.ssl.port = 15671"), HasSubstr("differ"));
}

TEST(ConfigLoader, ManagementListenerWithoutTlsIsTheOrdinaryOne) {
  const ManagementConfig management =
      valid("management.listener.port = 80\nmanagement.listener.ip = ::1").management;
  EXPECT_EQ(management.tcp, (Listener{"http", "::1", 80}));
  EXPECT_EQ(management.tls_listener, std::nullopt);
}

TEST(ConfigLoader, TlsThatCannotBeServedIsAnErrorWithItsLine) {
  EXPECT_EQ(only_error("\nmanagement.listener.ssl = true"),
            "coney.conf:2: TLS needs ssl_options.certfile");
  EXPECT_EQ(only_error("management.ssl.port = 15671"),
            "coney.conf:1: TLS needs management.ssl.certfile");
  EXPECT_EQ(only_error("prometheus.ssl.port = 15691"),
            "coney.conf:1: TLS needs prometheus.ssl.certfile");
  EXPECT_EQ(only_error("listeners.ssl.default = 5671"),
            "coney.conf:1: TLS needs ssl_options.certfile");
  EXPECT_EQ(only_error(std::string(kCertificate) +
                       "listeners.ssl.1 = 5671\nssl_options.fail_if_no_peer_cert = true"),
            "coney.conf:4: ssl_options.fail_if_no_peer_cert = true needs ssl_options.verify = "
            "verify_peer");
}

TEST(ConfigLoader, MetricsAreServedAsTheConfigurationSays) {
  const ManagementConfig management =
      valid(
          "prometheus.ssl.certfile = /c\nprometheus.authentication.enabled = true\n"
          "prometheus.path = /own/")
          .management;
  EXPECT_EQ(management.prometheus, std::nullopt);
  EXPECT_EQ(management.prometheus_tls_listener, (Listener{"prometheus_tls", "", 15691}));
  EXPECT_TRUE(management.metrics_need_login);
  EXPECT_EQ(management.metrics_path, "/own");
  EXPECT_EQ(valid("prometheus.tcp.listener = 127.0.0.1:9").management.prometheus,
            (Listener{"prometheus", "127.0.0.1", 9}));
  EXPECT_EQ(valid("prometheus.tcp.listener = none").management.prometheus, std::nullopt);
}

TEST(ConfigLoader, CipherThatOpenSslLacksIsLeftOutWithAWarning) {
  EXPECT_EQ(last_warning("ssl_options.ciphers.1 = AES256-GCM-SHA384\nssl_options.ciphers.2 = X-1"),
            "coney.conf:2: ssl_options.ciphers.2: OpenSSL has no cipher suite 'X-1'; the suite is "
            "ignored");
}

TEST(ConfigLoader, AlternativeNamesLogIn) {
  const Config config = valid(
      "ssl_cert_login_from = subject_alternative_name\nssl_cert_login_san_type = email\n"
      "ssl_cert_login_san_index = 1");
  EXPECT_EQ(config.certificate_name, CertificateName::kAlternativeName);
  EXPECT_EQ(config.alternative_name_type, "email");
  EXPECT_EQ(config.alternative_name_index, 1u);
  EXPECT_EQ(valid("ssl_cert_login_from = subject_alt_name").certificate_name,
            CertificateName::kAlternativeName);
}

TEST(ConfigLoader, NewVhostsHaveDefaults) {
  const VhostDefaults defaults =
      valid(
          "default_users.eve.vhost_pattern = ^qa\ndefault_users.eve.password = secret\n"
          "default_users.eve.tags = monitoring, qa\ndefault_limits.vhosts.1.pattern = ^qa\n"
          "default_limits.vhosts.1.max_queues = 10\n"
          "default_policies.operator.short.expires = 1h30m\n"
          "default_policies.operator.short.max_length_bytes = 1KB\n"
          "default_policies.operator.short.apply_to = classic_queues")
          .vhost_defaults;
  ASSERT_TRUE(defaults.users.contains("eve"));
  EXPECT_EQ(defaults.users.at("eve").vhost_pattern, "^qa");
  EXPECT_EQ(defaults.users.at("eve").password, "secret");
  EXPECT_THAT(defaults.users.at("eve").tags, ElementsAre("monitoring", "qa"));
  EXPECT_EQ(defaults.limits.at("1").max_queues, 10);
  const auto& policy = defaults.policies.at("short");
  EXPECT_EQ(policy.apply_to, "classic_queues");
  EXPECT_THAT(policy.definition, ElementsAre(testing::Pair("expires", 5'400'000),
                                             testing::Pair("max-length-bytes", 1'024)));
}

TEST(ConfigLoader, OldNamesOfLogLevelsLetEverythingThrough) {
  for (const char* name : {"=debug", "!=info", "<=notice", "<warning"}) {
    EXPECT_EQ(valid(std::string("log.file.level = ") + name).log.file_level, log::Level::kDebug);
  }
}

TEST(ConfigLoader, BytesHaveRabbitMqUnits) {
  EXPECT_EQ(valid("frame_max = 128k").frame_max, 131'072u);
  EXPECT_EQ(valid("frame_max = 128KB").frame_max, 131'072u);
  EXPECT_EQ(valid("frame_max = 1MiB").frame_max, 1u << 20);
  const auto watermark = [](const char* size) {
    return valid(std::string("vm_memory_high_watermark.absolute = ") + size)
        .memory_high_watermark.absolute;
  };
  EXPECT_EQ(watermark("2G"), 2'000'000'000u);
  EXPECT_EQ(watermark("2GB"), 2'000'000'000u);
  EXPECT_EQ(watermark("2Gi"), 2ull << 30);
  EXPECT_EQ(watermark("1TiB"), 1ull << 40);
  EXPECT_EQ(valid("disk_free_limit.absolute = 2TB").disk_free_limit.absolute, 2'000'000'000'000u);
  EXPECT_EQ(valid("total_memory_available_override_value = 8GB").total_memory, 8'000'000'000u);
  EXPECT_EQ(valid("disk_free_limit.absolute = 50mb").disk_free_limit.absolute, 50'000'000u);
  EXPECT_THAT(only_error("frame_max = 9999999999999999999G"), HasSubstr("expected"));
  EXPECT_THAT(only_error("frame_max = 3 furlongs"), HasSubstr("expected"));
}

TEST(ConfigLoader, LimitsAreAbsoluteOrRelative) {
  EXPECT_EQ(valid("disk_free_limit.relative = 2.0").disk_free_limit,
            (ResourceLimit{std::nullopt, 2.0}));
  EXPECT_EQ(valid("vm_memory_high_watermark.absolute = 1G").memory_high_watermark,
            (ResourceLimit{1'000'000'000, std::nullopt}));
  EXPECT_THAT(last_warning(
                  "vm_memory_high_watermark.absolute = 1\nvm_memory_high_watermark.relative = 0.5"),
              HasSubstr("absolute takes precedence"));
}

TEST(ConfigLoader, FiftyMegabytesOfTheDiskStayFree) {
  EXPECT_EQ(valid("").disk_free_limit, (ResourceLimit{50'000'000, std::nullopt}));
}

TEST(ConfigLoader, DurabilityIsOfTheNodeOrOfAVhost) {
  EXPECT_EQ(valid("").durability_of("/"), Durability::kFsync);
  const Config config = valid(
      "durability = write\n"
      "durability.vhost./ = none\n"
      "durability.vhost.a\\.b = fsync\n",
      {{"CONEY_DURABILITY_VHOST_STAGING", "none"}});
  EXPECT_EQ(config.durability, Durability::kWrite);
  EXPECT_EQ(config.durability_of("/"), Durability::kNone);
  EXPECT_EQ(config.durability_of("a.b"), Durability::kFsync);
  EXPECT_EQ(config.durability_of("staging"), Durability::kNone);
  EXPECT_EQ(config.durability_of("a"), Durability::kWrite);
  EXPECT_THAT(only_error("durability = disk"), HasSubstr("fsync, write or none"));
  EXPECT_THAT(only_error("durability.vhost./ = 1"), HasSubstr("fsync, write or none"));
}

TEST(ConfigLoader, InfinityIsNoLimit) {
  EXPECT_EQ(valid("connection_max = 5").connection_max, 5u);
  EXPECT_EQ(valid("connection_max = infinity").connection_max, std::nullopt);
  EXPECT_EQ(valid("handshake_timeout = infinity").handshake_timeout.count(), 0);
  EXPECT_EQ(valid("consumer_timeout = infinity").consumer_timeout, std::nullopt);
}

TEST(ConfigLoader, GuestStaysALoopbackUserUntilSaidOtherwise) {
  EXPECT_THAT(valid("loopback_users.eve = true").loopback_users, ElementsAre("guest", "eve"));
  EXPECT_THAT(valid("loopback_users.guest = false").loopback_users, IsEmpty());
  EXPECT_THAT(valid("loopback_users = none").loopback_users, IsEmpty());
}

TEST(ConfigLoader, MechanismsAreOfferedInNumberOrder) {
  EXPECT_THAT(valid("auth_mechanisms.10 = PLAIN\nauth_mechanisms.2 = EXTERNAL").auth_mechanisms,
              ElementsAre("EXTERNAL", "PLAIN"));
  EXPECT_THAT(only_error("auth_mechanisms.1 = GSSAPI"), HasSubstr("PLAIN, AMQPLAIN"));
}

TEST(ConfigLoader, TrustedSourcesAreNetworks) {
  const Config config = valid("proxy_protocol.trusted_sources = 10.0.0.0/8, ::1,192.168.1.7");
  ASSERT_THAT(config.proxy_trusted_sources, SizeIs(3));
  EXPECT_EQ(config.proxy_trusted_sources[0], (Network{{10, 0, 0, 0}, 8}));
  EXPECT_EQ(config.proxy_trusted_sources[1].prefix_bits, 128);
  EXPECT_EQ(config.proxy_trusted_sources[2].prefix_bits, 32);
  EXPECT_THAT(valid("proxy_protocol.trusted_sources = none").proxy_trusted_sources, IsEmpty());
  EXPECT_THAT(only_error("proxy_protocol.trusted_sources = 10.0.0.0/33"), HasSubstr("networks"));
  EXPECT_THAT(only_error("proxy_protocol.trusted_sources = 10.0.0.0,"), HasSubstr("networks"));
}

TEST(ConfigLoader, RelativeLogFileIsInTheLogDirectory) {
  EXPECT_EQ(valid("log.file = a.log\ndata_dir = /d").log.file, "/d/log/a.log");
  EXPECT_EQ(valid("log.file = a.log\nlog.dir = /l").log.file, "/l/a.log");
  EXPECT_EQ(valid("log.file = /x/a.log\nlog.dir = /l").log.file, "/x/a.log");
  EXPECT_EQ(valid("log.file = false").log.file, "");
}

TEST(ConfigLoader, NodeIsNamedAfterTheHostUnlessSet) {
  EXPECT_THAT(valid("").node_name, testing::StartsWith("rabbit@"));
  EXPECT_EQ(valid("nodename = rabbit@a").cluster_name, "rabbit@a");
}

TEST(ConfigLoader, PatternsHaveToCompile) {
  EXPECT_EQ(valid("default_permissions.read = ^a.*$").defaults.read, "^a.*$");
  EXPECT_THAT(only_error("default_permissions.read = (("), HasSubstr("regular expression"));
}

// --- files ---------------------------------------------------------------------------------------

class ConfigFiles : public testing::Test {
 protected:
  std::string write(const std::string& name, std::string_view text) {
    std::ofstream(directory_ + "/" + name) << text;
    return directory_ + "/" + name;
  }

  TemporaryDirectory temporary_;
  std::string directory_ = temporary_.path().string();
};

TEST_F(ConfigFiles, FileIsReadByPathOrByVariable) {
  const std::string file = write("coney.conf", "heartbeat = 7");
  EXPECT_EQ(load_config({file, {}, {}}).config.heartbeat.count(), 7);
  EXPECT_EQ(load_config({"", {{"CONEY_CONFIG", file}}, {}}).config.heartbeat.count(), 7);
}

TEST_F(ConfigFiles, DirectoryIsReadInNameOrder) {
  write("20-b.conf", "heartbeat = 20");
  write("10-a.conf", "heartbeat = 10\nshards = 1");
  write("30-c.txt", "heartbeat = 30");
  const LoadedConfig loaded = load_config({directory_, {}, {}});
  EXPECT_EQ(loaded.config.heartbeat.count(), 20);
  EXPECT_EQ(loaded.config.shards, 1u);
}

TEST_F(ConfigFiles, FilesBesideItAreReadBehindIt) {
  const std::string file = write("rabbitmq.conf", "heartbeat = 1\nchannel_max = 1\nshards = 1");
  std::filesystem::create_directory(directory_ + "/conf.d");
  write("conf.d/10.conf", "heartbeat = 2\nchannel_max = 2");
  write("conf.d/20.conf", "heartbeat = 3");
  const LoadedConfig loaded = load_config({file, {}, {}});
  EXPECT_TRUE(loaded.ok());
  EXPECT_THAT(loaded.warnings, IsEmpty());
  EXPECT_EQ(loaded.config.heartbeat.count(), 3);
  EXPECT_EQ(loaded.config.channel_max, 2);
  EXPECT_EQ(loaded.config.shards, 1u);
}

TEST_F(ConfigFiles, IncludedFilesStandWhereTheyAreNamed) {
  std::filesystem::create_directory(directory_ + "/more");
  write("more/a.conf", "heartbeat = 2\nchannel_max = 2\ninclude ../coney.conf");
  const std::string file =
      write("coney.conf", "heartbeat = 1\ninclude more/*.conf\nchannel_max = 3");
  const LoadedConfig loaded = load_config({file, {}, {}});
  EXPECT_TRUE(loaded.ok());
  EXPECT_EQ(loaded.config.heartbeat.count(), 2);
  EXPECT_EQ(loaded.config.channel_max, 3);
  const LoadedConfig missing = load_config({write("b.conf", "include absent.conf"), {}, {}});
  ASSERT_THAT(missing.errors, SizeIs(1));
  EXPECT_EQ(missing.errors[0].where, directory_ + "/b.conf:1");
}

TEST_F(ConfigFiles, ValueMayBeInAFile) {
  write("password", "s3cret#\n");
  const std::string file = write("coney.conf", "default_pass = $(<password)");
  EXPECT_EQ(load_config({file, {}, {}}).config.defaults.password, "s3cret#");
  const LoadedConfig missing = load_config({write("b.conf", "default_pass = $(<absent)"), {}, {}});
  ASSERT_THAT(missing.errors, SizeIs(1));
  EXPECT_THAT(missing.errors[0].message, HasSubstr("absent: No such file"));
}

TEST_F(ConfigFiles, ErlangTermsBesideItAreNamed) {
  const std::string file = write("coney.conf", "heartbeat = 7");
  write("advanced.config", "%% nothing yet\n[].\n");
  EXPECT_THAT(load_config({file, {}, {}}).warnings, IsEmpty());
  write("advanced.config", "[{rabbit, [{backing_queue_module, x}]}].\n");
  const LoadedConfig loaded = load_config({file, {}, {}});
  EXPECT_TRUE(loaded.ok());
  ASSERT_THAT(loaded.warnings, SizeIs(1));
  EXPECT_EQ(loaded.warnings[0].where, directory_ + "/advanced.config:1");
  write("advanced.config", "[{rabbit,\n [{auth_backends, [rabbit_auth_backend_amqp]}]}].\n");
  const LoadedConfig refused = load_config({file, {}, {}});
  ASSERT_THAT(refused.errors, SizeIs(1));
  EXPECT_EQ(refused.errors[0].where, directory_ + "/advanced.config:2");
}

TEST_F(ConfigFiles, CookieInTheHomeCountsOnlyWhereAClusterIsExpected) {
  write(".erlang.cookie", "COOKIE\r\n");
  const std::string data = "data_dir = " + directory_ + "/data\n";
  EXPECT_EQ(valid(data, {{"HOME", directory_}}).cluster.secret, "");
  EXPECT_EQ(valid(data + "cluster_formation.classic_config.nodes.1 = a@b", {{"HOME", directory_}})
                .cluster.secret,
            "COOKIE");
  EXPECT_EQ(valid("", {{"HOME", directory_}, {"CONEY_VOLUME", directory_}}).cluster.secret,
            "COOKIE");
}

TEST_F(ConfigFiles, ImageKeepsNewDataBelowMnesiaAndFindsEarlierData) {
  const Environment image{{"CONEY_VOLUME", directory_}};
  EXPECT_EQ(valid("", image).data_dir, directory_ + "/mnesia/coney");
  EXPECT_EQ(valid("data_dir = /own", image).data_dir, "/own");
  std::filesystem::create_directory(directory_ + "/coney");
  write("coney/format", "coney-data 2\n");
  EXPECT_EQ(valid("", image).data_dir, directory_ + "/coney");
  EXPECT_EQ(valid("data_dir = /own", image).data_dir, directory_ + "/coney");
  EXPECT_THAT(only_warning("data_dir = /own", image), HasSubstr("data_dir is ignored"));
  EXPECT_EQ(valid("", image, {"data_dir=/flag"}).data_dir, "/flag");
}

TEST_F(ConfigFiles, RabbitMqsVariablesNameFiles) {
  write("rabbit.conf", "heartbeat = 7\nshards = 1");
  std::filesystem::create_directory(directory_ + "/more");
  write("more/a.conf", "shards = 2");
  const LoadedConfig loaded = load_config({"",
                                           {{"RABBITMQ_CONFIG_FILE", directory_ + "/rabbit"},
                                            {"RABBITMQ_CONFIG_FILES", directory_ + "/more/*.conf"}},
                                           {}});
  EXPECT_EQ(loaded.config.heartbeat.count(), 7);
  EXPECT_EQ(loaded.config.shards, 2u);
}

TEST_F(ConfigFiles, MissingFileIsAnError) {
  const LoadedConfig loaded = load_config({directory_ + "/absent.conf", {}, {}});
  ASSERT_THAT(loaded.errors, SizeIs(1));
  EXPECT_EQ(loaded.errors[0].where, directory_ + "/absent.conf");
}

// --- anything ------------------------------------------------------------------------------------

TEST(ConfigLoader, RandomBytesGiveDiagnosticsAndNothingElse) {
  std::mt19937 random(20'240'601);
  std::vector<std::string> pieces = {
      "\n", " = ", "$(", ")", "'", "\"", "#", ".",     "\\",   "\\.",      "::1",
      "/",  "999", "-1", "G", ",", "[",  "]", "false", "none", "infinity", std::string(1, '\0')};
  for (const ConfigKey& row : config_keys()) pieces.emplace_back(row.key);
  for (int round = 0; round < 3'000; ++round) {
    std::string text;
    for (auto length = random() % 40; length > 0; --length) {
      if (random() % 4 == 0) {
        text += static_cast<char>(random());
      } else {
        text += pieces[random() % pieces.size()];
      }
    }
    const LoadedConfig loaded = load(text, {{"CONEY_" + text, text}}, {text});
    EXPECT_EQ(loaded.ok(), loaded.errors.empty());
    EXPECT_FALSE(loaded.config.node_name.empty());
  }
}

}  // namespace
}  // namespace coney
