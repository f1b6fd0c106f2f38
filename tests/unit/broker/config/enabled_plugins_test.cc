#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "broker/config/loader/config_loader.h"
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
    EXPECT_EQ(loaded.warnings.size(), loaded.config.enabled_plugins.size()) << "none is built in";
    return {loaded.config.enabled_plugins.begin(), loaded.config.enabled_plugins.end()};
  }

  std::vector<std::string> warnings(Environment environment = {}) const {
    const LoadedConfig loaded = load_config({write("coney.conf", ""), std::move(environment), {}});
    std::vector<std::string> texts(loaded.warnings.size());
    std::ranges::transform(loaded.warnings, texts.begin(), &Diagnostic::message);
    return texts;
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

TEST_F(EnabledPlugins, EachOneThatIsMissingIsNamed) {
  write("enabled_plugins", "[home_made,rabbitmq_management,rabbitmq_sharding].");
  EXPECT_THAT(warnings(), testing::ElementsAre(testing::HasSubstr("home_made"),
                                               testing::HasSubstr("rabbitmq_sharding")));
}

TEST_F(EnabledPlugins, AFileThatIsNoListIsReported) {
  for (const std::string& file :
       {write("large", std::string(1 << 20, ' ')), write("odd", "{}"), std::string("/dev/zero")}) {
    EXPECT_EQ(warnings({{"RABBITMQ_ENABLED_PLUGINS_FILE", file}}).size(), 1U) << file;
  }
}

}  // namespace
}  // namespace coney
