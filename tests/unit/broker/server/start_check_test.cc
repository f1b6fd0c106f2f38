#include "broker/server/start_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "persistence/groups/member_store.h"
#include "tests/unit/broker/base/transport/test_certificates.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class StartCheckTest : public testing::Test {
 protected:
  std::vector<std::string> faults(std::string_view text) {
    LoadedConfig loaded = load_config_text("data_dir = " + path("data") + "\n" + std::string(text),
                                           {"coney.conf", {}, {}});
    EXPECT_TRUE(loaded.ok());
    check_start(loaded);
    std::vector<std::string> texts;
    texts.reserve(loaded.errors.size());
    for (const Diagnostic& fault : loaded.errors) texts.push_back(to_string(fault));
    return texts;
  }

  std::string path(std::string_view name) const { return (directory_ / name).string(); }
  std::string write(std::string_view name, std::string_view text) const {
    std::ofstream(path(name)) << text;
    return path(name);
  }

 private:
  TemporaryDirectory directory_;
};

TEST_F(StartCheckTest, SoundConfigurationHasNoneAndLeavesNothingBehind) {
  EXPECT_THAT(faults(""), IsEmpty());
  EXPECT_FALSE(std::filesystem::exists(path("data")));
}

TEST_F(StartCheckTest, CertificatesAreRead) {
  const test::Identity identity = test::make_identity("localhost", nullptr);
  const test::Identity other = test::make_identity("other", nullptr);
  const std::string text = "listeners.ssl.1 = 5671\nssl_options.certfile = " +
                           write("c.pem", identity.certificate_pem()) +
                           "\nssl_options.keyfile = " + path("k.pem");
  EXPECT_THAT(faults(text), ElementsAre(HasSubstr("coney.conf:4: ssl_options: cannot use the TLS "
                                                  "key")));
  write("k.pem", other.key_pem());
  EXPECT_THAT(faults(text), ElementsAre(HasSubstr("cannot use the TLS key")));
  write("k.pem", identity.key_pem());
  EXPECT_THAT(faults(text), IsEmpty());
}

TEST_F(StartCheckTest, DefinitionsAreRead) {
  const std::string text = "load_definitions = " + path("d.json");
  EXPECT_THAT(faults(text), ElementsAre(HasSubstr("No such file or directory")));
  write("d.json", "{\"vhosts\": 1}");
  EXPECT_THAT(faults(text), ElementsAre(HasSubstr("/vhosts")));
  write("d.json", R"({"permissions": [{"user": "eve", "vhost": "nowhere",
                                "configure": "", "write": "", "read": ""}]})");
  EXPECT_THAT(faults(text), ElementsAre(HasSubstr("nowhere")));
  write("d.json", R"({"vhosts": [{"name": "/"}]})");
  EXPECT_THAT(faults(text), IsEmpty());
}

TEST_F(StartCheckTest, DefinitionsMayBeADirectory) {
  write("1.json", R"({"vhosts": [{"name": "a"}]})");
  EXPECT_THAT(faults("load_definitions = " + path("")), IsEmpty());
}

TEST_F(StartCheckTest, EveryLoginBackendIsOpened) {
  EXPECT_THAT(faults("auth_backends.1 = http\nauth_http.user_path = nowhere\n"
                     "auth_backends.2 = oauth2\nauth_oauth2.resource_server_id = a"),
              ElementsAre(testing::AllOf(HasSubstr("user_path"), HasSubstr("signing_keys"))));
}

TEST_F(StartCheckTest, AMemberOfAClusterNeedsItsSecretAndItsName) {
  std::filesystem::create_directory(path("data"));
  std::vector<NodeRecord> nodes(2);
  nodes[0].member = MemberId{1};
  nodes[0].name = "a@here";
  ASSERT_TRUE(MemberStore::open(path("data/cluster.sqlite")).value()->join(1, MemberId{1}, nodes));
  EXPECT_THAT(faults(""), ElementsAre(HasSubstr("cluster.secret is not set")));
  EXPECT_THAT(faults("cluster.secret = s\nnodename = b@here"), ElementsAre(HasSubstr("renamed")));
  EXPECT_THAT(faults("cluster.secret = s\nnodename = a@here"), IsEmpty());
}

TEST_F(StartCheckTest, AddressHasToBeOfThisMachine) {
  EXPECT_THAT(faults("listeners.tcp.1 = 192.0.2.1:5672"),
              ElementsAre(HasSubstr("coney.conf:2: listeners.tcp: ")));
}

TEST_F(StartCheckTest, TwoListenersCannotShareAPort) {
  EXPECT_THAT(faults("listeners.tcp.1 = 5672\nmanagement.tcp.port = 5672"),
              ElementsAre("coney.conf:3: management: port 5672 is also used by listeners.tcp"));
  EXPECT_THAT(faults("listeners.tcp.1 = 127.0.0.1:5672\nlisteners.tcp.2 = [::1]:5672"), IsEmpty());
}

}  // namespace
}  // namespace coney
