#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "broker/config/config_loader.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

class EnabledPlugins : public testing::Test {
 protected:
  std::string write(std::string_view name, std::string_view text) const {
    std::ofstream(folder_ / name) << text;
    return (folder_ / name).string();
  }

  std::vector<std::string> plugins(Environment environment = {}) const {
    const LoadedConfig loaded = load_config({write("coney.conf", ""), std::move(environment), {}});
    EXPECT_THAT(loaded.warnings, testing::IsEmpty());
    return {loaded.config.enabled_plugins.begin(), loaded.config.enabled_plugins.end()};
  }

 private:
  TemporaryDirectory folder_;
};

TEST_F(EnabledPlugins, AreNoneWithoutAFile) {
  EXPECT_THAT(plugins(), testing::IsEmpty());
}

TEST_F(EnabledPlugins, AreReadFromTheFileBesideTheConfigurationWithoutItsComments) {
  write("enabled_plugins", "[rabbitmq_a, % rabbitmq_b,\r\n 'rabbitmq_c'].\n");
  EXPECT_THAT(plugins(), testing::ElementsAre("rabbitmq_a", "rabbitmq_c"));
}

TEST_F(EnabledPlugins, VariablesWinOverTheFile) {
  write("enabled_plugins", "[beside].");
  EXPECT_THAT(plugins({{"RABBITMQ_ENABLED_PLUGINS_FILE", write("other", "[named].")}}),
              testing::ElementsAre("named"));
  EXPECT_THAT(plugins({{"RABBITMQ_ENABLED_PLUGINS", "a,b"}}), testing::ElementsAre("a", "b"));
}

}  // namespace
}  // namespace coney
