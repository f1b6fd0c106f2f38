#include "broker/config/plugin_list.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "broker/config/known_plugins.h"

namespace coney {
namespace {

TEST(PluginList, IsReadAsEditorsSaveIt) {
  const std::string text = "% not_this\r[one,% nor_this\r 'two'].\r";
  std::string little_endian = "\xFF\xFE", big_endian = "\xFE\xFF";
  for (const char letter : text) {
    little_endian += {letter, '\0'};
    big_endian += {'\0', letter};
  }
  for (const std::string& bytes : {text, "\xEF\xBB\xBF" + text, little_endian, big_endian}) {
    EXPECT_EQ(PluginList::parse(bytes), (PluginList{PluginNames{"one", "two"}}));
  }
}

TEST(PluginList, ImpliesDependenciesAndDisablesDependents) {
  PluginList list = PluginList::parse("rabbitmq_top,rabbitmq_shovel");
  EXPECT_EQ(list.state_of("rabbitmq_web_dispatch"), PluginState::kImplicit);
  list.disable("rabbitmq_management");
  EXPECT_EQ(list.file_text(), "[rabbitmq_shovel].\n");
}

TEST(PluginList, TheStoredDefaultListLosesOnlyWhatIsDisabled) {
  PluginList list = PluginList::parse(PluginList::by_default().file_text());
  list.disable("rabbitmq_shovel");
  EXPECT_EQ(list.state_of("rabbitmq_shovel"), PluginState::kNotEnabled);
  EXPECT_EQ(list.state_of("rabbitmq_shovel_management"), PluginState::kEnabled);
}

TEST(PluginList, TheDefaultListSelectsNoBehaviour) {
  for (const char* name : {"rabbitmq_event_exchange", "rabbitmq_message_deduplication"}) {
    EXPECT_EQ(PluginList::by_default().state_of(name), PluginState::kNotEnabled);
  }
}

TEST(KnownPlugins, AreSortedAndDependOnlyOnEachOther) {
  EXPECT_TRUE(std::ranges::is_sorted(known_plugins(), {}, &KnownPlugin::name));
  for (const KnownPlugin& plugin : known_plugins()) {
    for (const std::string_view name : plugin.dependencies) {
      EXPECT_EQ(std::ranges::count(known_plugins(), name, &KnownPlugin::name), !name.empty());
    }
  }
}

}  // namespace
}  // namespace coney
