#include "broker/topology/definitions/definition_sources.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/unit/persistence/temporary_directory.h"

namespace coney {
namespace {

void write(const std::filesystem::path& path, std::string_view text) {
  std::ofstream(path) << text;
}

TEST(DefinitionSources, ADirectoryIsItsJsonFilesInTheOrderOfTheirNames) {
  TemporaryDirectory directory;
  for (const char* name : {"20-queues.json", "10-users.json", "notes.txt"}) {
    write(directory / name, "{}");
  }
  std::filesystem::create_directory(directory / "more.json");
  const auto files = definition_files(directory.path().string());
  ASSERT_TRUE(files);
  EXPECT_EQ(*files, (std::vector<std::string>{(directory / "10-users.json").string(),
                                              (directory / "20-queues.json").string()}));
}

TEST(DefinitionSources, AFileIsItself) {
  TemporaryDirectory directory;
  const std::string path = (directory / "definitions").string();
  write(path, "text");
  EXPECT_EQ(*definition_files(path), std::vector<std::string>{path});
  EXPECT_EQ(*read_file(path), "text");
}

TEST(DefinitionSources, WhatCannotBeReadIsNamed) {
  TemporaryDirectory directory;
  const std::string path = directory.path().string();
  EXPECT_EQ(definition_files(path).error().message,
            path + ": there is no *.json in this directory");
  EXPECT_EQ(read_file(path).error().message, path + ": Is a directory");
  EXPECT_EQ(read_file(path + "/absent").error().message,
            path + "/absent: No such file or directory");
}

}  // namespace
}  // namespace coney
