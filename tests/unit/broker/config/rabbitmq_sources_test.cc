#include <gmock/gmock.h>

#include <fstream>

#include "broker/config/loader/config_loader.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

using testing::HasSubstr;
using testing::Not;

// The directory stands for the image's /etc/rabbitmq.
class RabbitMqSources : public testing::Test {
 protected:
  std::string put(const std::string& name, std::string_view text) {
    std::filesystem::create_directories((directory_ / name).parent_path());
    std::ofstream(directory_ / name) << text;
    return directory_ / name;
  }

  Config read(Environment variables = {}) {
    variables.insert({{"RABBITMQ_CONFIG_FILE", directory_.path()},
                      {"RABBITMQ_CONFIG_FILES", directory_ / "conf.d"},
                      {"CONEY_VOLUME", directory_ / "volume"}});
    const LoadedConfig loaded = load_config({"", variables, {}});
    errors_ = warnings_ = "";
    for (const Diagnostic& each : loaded.errors) errors_ += to_string(each) + "\n";
    for (const Diagnostic& each : loaded.warnings) warnings_ += to_string(each) + "\n";
    return loaded.config;
  }

  Config with_arguments(const std::string& words) {
    return read({{"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", words}});
  }

  TemporaryDirectory directory_;
  std::string errors_, warnings_;
};

TEST_F(RabbitMqSources, TheClassicFileIsFoundByEachOfItsNames) {
  const std::string file = put("rabbitmq.config", "% old\r[{rabbit, [{heartbeat, 7}]}].\r");
  put("conf.d/1.conf", "heartbeat = 1");
  for (const std::string& name :
       {directory_.path().string(), file, (directory_ / "rabbitmq").string()}) {
    EXPECT_EQ(read({{"RABBITMQ_CONFIG_FILE", name}}).heartbeat.count(), 7);
    EXPECT_EQ(errors_ + warnings_, "");
  }
}

TEST_F(RabbitMqSources, AMainFileElsewhereLeavesAdvancedConfigInEffect) {
  put("advanced.config", "[{rabbit, [{heartbeat, 7}]}].");
  put("rabbitmq.conf", "channel_max = 1");
  EXPECT_EQ(read({{"RABBITMQ_CONFIG_FILE", put("own/main.conf", "")}}).heartbeat.count(), 7);
  EXPECT_THAT(warnings_, HasSubstr("rabbitmq.conf: this file is not read"));
}

TEST_F(RabbitMqSources, FilesOfOtherProgramsDoNotStopTheStart) {
  put("rabbitmqadmin.conf", "[default]\nhostname = a");
  put("openssl.conf", "dir = .\n[req]");
  put("own.conf", "heartbeat = 7");
  EXPECT_EQ(read().heartbeat.count(), 7);
  EXPECT_EQ(errors_, "");
  EXPECT_THAT(warnings_, HasSubstr("openssl.conf: this file is not read"));
}

TEST_F(RabbitMqSources, TheEnvFileIsAShellScriptThatYieldsToTheEnvironment) {
  put("rabbitmq-env.conf",
      "\xEF\xBB\xBF# a\r\nexport NODENAME=\"a@$(echo b)\"\r\necho noise\r\nDEFAULT_USER=file\r\n"
      "if true; then RABBITMQ_NODE_PORT=${PORT:-7}; fi\r\n"
      "RABBITMQ_SERVER_START_ARGS=\"$RABBITMQ_SERVER_START_ARGS\n -rabbit heartbeat 8\"\r\n"
      "CONFIG_FILE=" +
          put("own/main.conf", "shards = 3"));
  const Config config = read({{"RABBITMQ_DEFAULT_USER", "process"},
                              {"RABBITMQ_SERVER_START_ARGS", "-rabbit channel_max 9"}});
  EXPECT_EQ(errors_, "");
  EXPECT_EQ(config.node_name, "a@b");
  EXPECT_EQ(config.defaults.user, "process");
  EXPECT_EQ(config.tcp_listeners.at(0).port, 7);
  EXPECT_EQ(config.heartbeat.count(), 8);
  EXPECT_EQ(config.channel_max, 9);
  EXPECT_EQ(config.shards, 3U);
}

TEST_F(RabbitMqSources, AFaultOfTheEnvFileIsReportedWithoutItsText) {
  put("rabbitmq-env.conf", "DEFAULT_PASS='hush");
  read();
  EXPECT_THAT(errors_, HasSubstr("syntax error"));
  put("rabbitmq-env.conf", "DEFAULT_PASS=very hush-hush");
  read();
  EXPECT_THAT(errors_ + warnings_, HasSubstr("a line of the script has failed"));
  EXPECT_THAT(errors_ + warnings_, Not(HasSubstr("hush")));
}

TEST_F(RabbitMqSources, TheEnvFileDoesNotTakeANodeAwayFromItsData) {
  put("rabbitmq-env.conf", "MNESIA_BASE=/elsewhere");
  EXPECT_EQ(read().data_dir, "/elsewhere");
  put("volume/mnesia/coney/format", "coney-data 2\n");
  EXPECT_EQ(read().data_dir, directory_ / "volume/mnesia/coney");
  EXPECT_THAT(warnings_, HasSubstr("is ignored"));
}

// This is the precedence of RabbitMQ 4.3.6.
TEST_F(RabbitMqSources, ArgumentsOfRabbitYieldToFilesAndThoseOfPluginsDoNot) {
  put("rabbitmq.conf", "heartbeat = 1\nmanagement.path_prefix = /file");
  const Config config = with_arguments(
      R"(+P 9 -rabbit heartbeat 2 channel_max 3 -rabbit channel_max 4 loopback_users [<<"a b">>, c]
         -rabbitmq_management path_prefix "/own" load_definitions /d.json -lager key hush)");
  EXPECT_EQ(errors_, "");
  EXPECT_EQ(config.heartbeat.count(), 1);
  EXPECT_EQ(config.channel_max, 4);
  EXPECT_THAT(config.loopback_users, testing::ElementsAre("a b", "c"));
  EXPECT_EQ(config.management.path_prefix, "/own");
  EXPECT_EQ(config.load_definitions, "/d.json");
  EXPECT_THAT(warnings_, testing::AllOf(HasSubstr("+P, -lager"), HasSubstr("rabbitmq.conf:1 takes"),
                                        Not(HasSubstr("hush"))));
}

TEST_F(RabbitMqSources, LooseValuesMeanWhatTheyMeanToRabbitMq) {
  const Config config =
      with_arguments(R"(-rabbit loopback_users "none" max_message_size 1073741824)");
  EXPECT_EQ(errors_ + warnings_, "");
  EXPECT_TRUE(config.loopback_users.empty());
  EXPECT_EQ(config.max_message_size, 536'870'912U);
}

TEST_F(RabbitMqSources, TheEnvFileMayReadAnotherFileAndHaveVariablesOfItsOwn) {
  put("rabbitmq-env.conf", "SSL_DIR=/a\nOWN=ann\nsource " + put("more", "DEFAULT_USER=$OWN"));
  EXPECT_EQ(read().defaults.user, "ann");
  EXPECT_EQ(errors_ + warnings_,
            "OWN in rabbitmq-env.conf: this variable has no effect in Coney\n");
}

TEST_F(RabbitMqSources, ArgumentsNameFurtherFiles) {
  const std::string terms = put("more.config", "[{rabbit, [{heartbeat, 7}]}].");
  const std::string file = put("vm.args", "# -rabbit heartbeat 1\n-config " + terms);
  EXPECT_EQ(with_arguments("-args_file " + file).heartbeat.count(), 7);
  const std::string options =
      put("tls.config", R"([{server, [{certfile, "/c"}, {cacertfile, "/a"}]}].)");
  const Config config =
      with_arguments("-setcookie c -proto_dist inet_tls -ssl_dist_optfile " + options);
  EXPECT_EQ(errors_, "");
  EXPECT_EQ(config.cluster.tls.certificate_file, "/c");
}

TEST_F(RabbitMqSources, AnArgumentThatRestrictsAccessIsHonouredOrRefused) {
  for (const char* words :
       {"-rabbit auth_backends [own]", "-rabbit loopback_users [<<\"a", "-rabbit default_pass",
        "-config /absent", "-setcookie c -proto_dist inet_tls"}) {
    with_arguments(words);
    EXPECT_NE(errors_, "") << words;
  }
}

TEST_F(RabbitMqSources, ASecretFileHasTheFirstPasswordOrStopsTheStart) {
  const std::string variable = "RABBITMQ_DEFAULT_PASS_FILE";
  EXPECT_EQ(read({{variable, put("word", "a $(b) #\r\n")}}).defaults.password, "a $(b) #");
  for (const std::string& file : {put("empty", "\n"), std::string("/absent")}) {
    read({{variable, file}});
    EXPECT_THAT(errors_, HasSubstr(variable));
  }
}

TEST_F(RabbitMqSources, ATrustStoreWithoutADirectoryStopsTheStartOfANodeWithTls) {
  put("enabled_plugins", "[rabbitmq_trust_store].");
  read();
  EXPECT_EQ(errors_, "");
  put("conf.d/tls.conf", "listeners.ssl.1 = 5671\nssl_options.certfile = /c");
  read();
  EXPECT_THAT(errors_, HasSubstr("rabbitmq_trust_store"));
}

TEST_F(RabbitMqSources, FilesPastALimitAreRefused) {
  const auto repeated = [](std::string_view part, int count) {
    std::string text;
    while (count-- != 0) text += part;
    return text;
  };
  for (const auto& [text, reason] : std::map<std::string, const char*>{
           {std::string(5'000'000, '#'), "too large"},
           {repeated("shards = 1\n", 30'000), "more than 20000 settings"},
           {repeated("x\n", 30'000), "too many errors"},
           {"nodename = " + std::string(1'000'000, 'x') +
                "\ncluster_name = " + repeated("$(nodename)", 400),
            "too much text"}}) {
    put("rabbitmq.conf", text);
    read();
    EXPECT_THAT(errors_, HasSubstr(reason));
  }
}

}  // namespace
}  // namespace coney
