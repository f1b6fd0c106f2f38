#include "broker/server/start_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "tests/unit/broker/transport/test_certificates.h"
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
