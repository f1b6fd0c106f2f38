#include "broker/config/advanced/advanced_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "broker/bridge/bridge_plan.h"
#include "broker/config/advanced/encrypted_value.h"
#include "broker/config/loader/config_loader.h"
#include "tests/fuzz/advanced_config_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

class AdvancedConfig : public testing::Test {
 protected:
  LoadedConfig load_both(std::string_view terms, std::string_view keys = "") {
    std::ofstream(directory_ / "advanced.config") << terms;
    std::ofstream(directory_ / "rabbitmq.conf") << keys;
    return load_config({(directory_ / "rabbitmq.conf").string(), {}, {}});
  }
  LoadedConfig load_rabbit(const std::string& terms, std::string_view keys = "") {
    return load_both("[{rabbit, [" + terms + "]}].", keys);
  }
  Config config_of(const std::string& terms, std::string_view keys = "") {
    const LoadedConfig loaded = load_rabbit(terms, keys);
    for (const Diagnostic& each : loaded.errors) ADD_FAILURE() << to_string(each);
    for (const Diagnostic& each : loaded.warnings) ADD_FAILURE() << to_string(each);
    return loaded.config;
  }

  TemporaryDirectory directory_;
};

TEST_F(AdvancedConfig, TermsTakePrecedenceOverKeys) {
  const Config config = config_of(
      "{heartbeat, 7}, % why not\n {default_consumer_prefetch, {false, 1_000}}, "
      "{consumer_timeout, undefined}, {default_pass, <<\"$(HOME)\\t%\"/utf8>>}, "
      "{vm_memory_high_watermark, 0.25}, {disk_free_limit, {mem_relative, 1.5}}",
      "heartbeat = 1\nchannel_max = 9\nvm_memory_high_watermark.absolute = 1GB");
  EXPECT_EQ(config.heartbeat.count(), 7);
  EXPECT_EQ(config.channel_max, 9);
  EXPECT_EQ(config.default_prefetch, 1000);
  EXPECT_EQ(config.consumer_timeout, std::nullopt);
  EXPECT_EQ(config.defaults.password, "$(HOME)\t%");
  EXPECT_EQ(config.memory_high_watermark, (ResourceLimit{std::nullopt, 0.25}));
  EXPECT_EQ(config.disk_free_limit, (ResourceLimit{std::nullopt, 1.5}));
}

TEST_F(AdvancedConfig, AListReplacesTheWholeList) {
  const Config config = config_of(
      R"({tcp_listeners, []}, {ssl_listeners, [5671, {"::1", 5673}, {{127,0,0,1}, 5674}]},
         {ssl_options, [{certfile, "/a" "/b"}, {versions, ['tlsv1.3']}]},
         {loopback_users, [<<"a.b">>]}, {default_user_tags, [monitoring]})",
      "listeners.tcp.default = 5672\nssl_options.versions.7 = tlsv1.2\nssl_options.keyfile = /key");
  EXPECT_THAT(config.tcp_listeners, IsEmpty());
  EXPECT_THAT(config.tls_listeners, ElementsAre(Listener{"1", "", 5671}, Listener{"2", "::1", 5673},
                                                Listener{"3", "127.0.0.1", 5674}));
  EXPECT_THAT(config.tls.versions, ElementsAre("tlsv1.3"));
  EXPECT_EQ(config.tls.certificate_file, "/a/b");
  EXPECT_EQ(config.tls.key_file, "/key");
  EXPECT_THAT(config.loopback_users, ElementsAre("a.b"));
  EXPECT_THAT(config.defaults.tags, ElementsAre("monitoring"));
}

TEST_F(AdvancedConfig, OtherApplicationsHaveTheirKeys) {
  const LoadedConfig loaded = load_both(R"([
    {rabbitmq_management, [{ssl_config, [{port, 443}, {ssl_opts, [{certfile, "/api"}]}]}]},
    {amqp_client, [{ssl_options, [{server_name_indication, "east"}]}]},
    {kernel, [{net_ticktime, 9}]}].)",
                                        "cluster.secret = x");
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_EQ(loaded.config.management.tls_listener->port, 443);
  EXPECT_EQ(loaded.config.management.tls.certificate_file, "/api");
  EXPECT_EQ(loaded.config.client_server_name, "east");
  EXPECT_EQ(loaded.config.cluster.net_ticktime.count(), 9);
}

TEST_F(AdvancedConfig, WhatHasNoEffectIsNamed) {
  for (const std::string name : {"credit_flow_default_credit", "heartbeat"}) {
    const LoadedConfig loaded = load_rabbit("{" + name + ", soon}");
    EXPECT_THAT(loaded.errors, IsEmpty());
    ASSERT_THAT(loaded.warnings, SizeIs(1));
    EXPECT_THAT(loaded.warnings[0].message, HasSubstr(name));
  }
  EXPECT_THAT(load_rabbit("{ssl_options, [{honor_cipher_order, true}]}").errors, IsEmpty());
  EXPECT_THAT(load_both("[{rabbitmq_tracing, [{ssl_listeners, [5551]}]}].").warnings, SizeIs(1));
}

TEST_F(AdvancedConfig, ALeftoverSectionOfAnUnusedLoginBackendOnlyWarns) {
  const LoadedConfig loaded =
      load_both("[{rabbitmq_auth_backend_ldap, [{port, none}, {vhost_access_query, {unknown}}]}].");
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, SizeIs(1));
}

TEST_F(AdvancedConfig, WhatGuardsAccessAndCannotBeHonouredStopsTheStart) {
  for (const char* terms :
       {"{auth_backends, [{rabbit_auth_backend_amqp, rabbit_auth_backend_internal}]}",
        "{auth_backends, [{internal, []}]}", "{auth_backends, []}", "{auth_mechanisms, []}",
        "{load_definitions, [1]}", "{ssl_options, [{verify_fun, {secret, f}}]}",
        "{ssl_options, [{crl_cache, {own_module, {internal, []}}}]}",
        "{ssl_options, [{ciphers, [{secret, aes_256_gcm, aead, sha384}]}]}",
        "{ssl_options, [{verify_fun, fun secret:f/3}]}", "{tcp_listeners, [{\"a.host\", 5672}]}",
        "{loopback_users, secret}", "{default_pass, {encrypted, <<\"secret\">>}}"}) {
    const LoadedConfig loaded = load_rabbit(terms);
    ASSERT_THAT(loaded.errors, SizeIs(1)) << terms;
    EXPECT_THAT(loaded.errors[0].message, Not(HasSubstr("secret")));
  }
  EXPECT_FALSE(load_both(R"([{rabbitmq_trust_store, [{providers, [own_module]}]}].)").ok());
}

// RabbitMQ 4.3.6 has encrypted these values.
TEST_F(AdvancedConfig, EncryptedValuesNeedTheirPassphrase) {
  const std::string password = R"({default_pass, {encrypted, <<"BehX2tZ5AgZJ7OKtiCuonRmMhgOcO63D"
      "2jb0rImpyDzKSe9fmNGc/OZkzBWyhToBYALq34rOhKJvozte5y+MFg==">>}}, )";
  const auto decoder = [](const std::string& rest) {
    return "{config_entry_decoder, [{passphrase, " + rest + "}]}";
  };
  std::ofstream(directory_ / "phrase") << "phrase\r\n";
  const Config config =
      config_of(password + decoder("{file, \"" + (directory_ / "phrase").string() + "\"}"),
                "anonymous_login_pass = "
                "encrypted:73mjJZtcwbp06krlocAcNAP6oLd+8tATDYS+2Rnh+in3fv4nt3+rVbjIqJ3T9Ty4");
  EXPECT_EQ(config.defaults.password, "open sesame");
  EXPECT_EQ(config.anonymous_password, "open sesame");
  for (const char* wrong : {"<<\"other\">>", "prompt", "{file, \"/absent\"}",
                            "\"phrase\"}, {cipher, none", "\"phrase\"}, {iterations, 0"}) {
    const LoadedConfig loaded = load_rabbit(password + decoder(wrong));
    ASSERT_THAT(loaded.errors, SizeIs(1)) << wrong;
    EXPECT_THAT(loaded.errors[0].message, HasSubstr("default_pass: the value cannot be decrypted"));
  }
}

TEST(EncryptedValue, MayBeAnyTermInAStreamCipher) {
  const auto terms = std::get<0>(erlang::parse_expressions(
      R"([{passphrase, "phrase"}, {cipher, aes_256_cfb8}, {hash, sha3_256}, {iterations, 50}],
         [<<"ann">>, {bob, 300}, "x"])"));
  const auto plain = advanced::decrypt_value(
      "viGSXfADuFn/sg8N/95zHoR5xpBwBCjgtqQnJfsmW/YRi4Z7C/gTsgBEuet+YzPhyUVV85sMr0ziJDQ9G68Mpw==",
      terms[0]);
  EXPECT_TRUE(plain && *plain == terms[1]);
}

TEST_F(AdvancedConfig, TheShapesOfClassicFilesAreUnderstood) {
  const Config config = config_of(R"({tcp_listeners, [{"localhost", 1}, {"auto", 2}]},
      {vm_memory_high_watermark, 4.0e-1}, {load_definitions, none},
      {definitions, [{import_backend, rabbit_definitions_import_https}, {url, "https://a/b"}]},
      {ssl_options, [{ciphers, [{ecdhe_rsa, aes_256_gcm, aead, sha384}, {rsa, aes_128_cbc, sha},
          #{key_exchange => any, cipher => aes_128_gcm, mac => aead, prf => sha256}]}]})");
  EXPECT_THAT(config.tcp_listeners,
              ElementsAre(Listener{"1", "127.0.0.1", 1}, Listener{"2", "", 2}));
  EXPECT_EQ(config.memory_high_watermark.relative, 0.4);
  EXPECT_EQ(config.load_definitions, "");
  EXPECT_EQ(config.definitions_url, "https://a/b");
  EXPECT_THAT(config.tls.ciphers,
              ElementsAre("ECDHE-RSA-AES256-GCM-SHA384", "AES128-SHA", "TLS_AES_128_GCM_SHA256"));
}

TEST_F(AdvancedConfig, ATermOfABackendStopsTheStartOnlyIfItCouldRestrictAccess) {
  const auto starts = [this](const std::string& backend, const std::string& terms) {
    return load_both("[{rabbitmq_auth_backend_" + backend + ", [" + terms + "]}].",
                     "auth_ldap.servers.1 = a\nauth_backends.1 = " + backend)
        .ok();
  };
  EXPECT_TRUE(starts("cache", "{cache_module_args, [1]}"));
  EXPECT_TRUE(starts("http", "{connection_timeout, infinity}"));
  EXPECT_TRUE(starts("ldap", "{chatty, true}, {ssl_options, [{verify_fun, {a, b}}]}"));
  EXPECT_FALSE(starts("ldap", "{use_ssl, true}, {ssl_options, [{verify_fun, {a, b}}]}"));
  EXPECT_FALSE(starts("ldap", "{user_dn_pattern, [\"a\", \"b\"]}"));
  EXPECT_FALSE(starts("ldap", "{other_bind, {\"cn=a\", {encrypted, <<\"AAAA\">>}}}"));
}

TEST_F(AdvancedConfig, SyntaxErrorHasItsLine) {
  const LoadedConfig loaded = load_both("\xEF\xBB\xBF%% first\r\n[{rabbit,\r\n [{a 1}]}].\r\n");
  ASSERT_THAT(loaded.errors, SizeIs(1));
  EXPECT_THAT(to_string(loaded.errors[0]), HasSubstr("advanced.config:3: syntax error"));
  EXPECT_TRUE(load_both("%% nothing\n\n").ok());
  std::string chain = "[1";
  for (int n = 0; n != 100'000; ++n) chain += "+1";
  EXPECT_FALSE(load_both(chain + "].").ok());
  EXPECT_FALSE(load_both(std::string(100'000, '[')).ok());
}

TEST_F(AdvancedConfig, StaticShovelBecomesAValidDefinitionOrIsNamed) {
  const std::string source = R"({source, [{uris, ["amqp://a:secret@b"]}, {queue, <<"in">>}]})";
  const auto with_destination = [&](const std::string& more) {
    return load_both("[{rabbitmq_shovel, [{shovels, [{s, [" + source + R"(, {ack_mode, no_ack},
      {destination, [{uris, ["amqp://"]}, )" +
                     more + "]}]}]}]}].");
  };
  const Config config = with_destination("{declarations, ['queue.declare']}").config;
  EXPECT_EQ(*config.static_shovels.at("s").find("ack-mode"), amqp::Value::text("no-ack"));
  EXPECT_EQ(check_static_shovels(config), std::nullopt);
  for (const char* more : {"{protocol, amqp10}", "{declarations, ['queue.purge']}", "{x, y}"}) {
    const LoadedConfig loaded = with_destination(more);
    EXPECT_THAT(loaded.config.static_shovels, IsEmpty());
    ASSERT_THAT(loaded.warnings, SizeIs(1));
    EXPECT_THAT(loaded.warnings[0].message, HasSubstr("the shovel 's' does not run"));
  }
}

TEST_F(AdvancedConfig, StaticShovelMaySpeakAmqp10) {
  const Config config = load_both(R"([{rabbitmq_shovel, [{shovels, [{s, [
      {source, [{source_address, <<"in">>}, {protocol, amqp10}, {uris, ["amqp://a"]}]},
      {destination, [{protocol, amqp10}, {uris, ["amqp://b"]}, {target_address, <<"out">>},
                     {properties, [{group_sequence, 1}]},
                     {application_properties, [{<<"k">>, <<"v">>}]}]}]}]}]}].)")
                            .config;
  EXPECT_EQ(check_static_shovels(config), std::nullopt);
  const BridgePlan plan{.definition = config.static_shovels.at("s")};
  EXPECT_TRUE(plan.is_amqp10("src-") && plan.is_amqp10("dest-"));
  EXPECT_EQ(plan.text("src-address"), "in");
  EXPECT_EQ(plan.table("dest-application-properties"),
            (amqp::Table{{"k", amqp::Value::text("v")}}));
}

TEST(AdvancedConfigSeeds, AreReadAtEveryLength) {
  run_seeds("advanced_config", fuzz::advanced_config);
}

}  // namespace
}  // namespace coney
