// Data directories that earlier versions have left; tests/integration/data/README.md.

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "persistence/definitions/definition_store.h"
#include "persistence/directory/data_directory.h"
#include "persistence/recovery/recovery.h"
#include "tests/integration/broker.h"
#include "tests/integration/client.h"
#include "tests/support/source_path.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::test {
namespace {

using Flags = std::vector<std::pair<std::string, bool>>;  // body, redelivered

Flags drain(Client& client, const std::string& queue) {
  Flags flags;
  while (auto got = client.get(queue, true)) flags.emplace_back(got->body, got->redelivered);
  return flags;
}

Flags numbered(const std::string& name, int first, int last) {
  Flags flags;
  for (int n = first; n <= last; ++n) flags.emplace_back(name + std::to_string(n), false);
  return flags;
}

Flags operator+(Flags left, const Flags& right) {
  left.insert(left.end(), right.begin(), right.end());
  return left;
}

// A copy of the directory of that name.
class OldData : public testing::Test {
 protected:
  explicit OldData(const std::string& version) {
    std::filesystem::copy(source_path("tests/integration/data/" + version), directory_ / "data",
                          std::filesystem::copy_options::recursive);
  }
  TemporaryDirectory directory_;
};

class Version2 : public OldData {
 protected:
  Version2() : OldData("version_2") {}
};

TEST_F(Version2, ItsMessagesAreThereInOrder) {
  LocalBroker broker(directory_ / "data");
  Client client(broker.port());
  EXPECT_EQ(drain(client, "segment"), Flags({{"segment-1", true}}) + numbered("segment-", 2, 19));
  EXPECT_EQ(drain(client, "log"), numbered("log-", 0, 4));
  EXPECT_TRUE(std::filesystem::is_empty(directory_ / "data/quarantine"));
}

TEST_F(Version2, WhatIsAddedTodayStandsBehindThem) {
  {
    LocalBroker broker(directory_ / "data");
    Client client(broker.port());
    amqp::PropertyList persistent;
    persistent.delivery_mode = 2;
    client.confirm_select();
    client.publish("", "segment", "new", persistent);
    client.wait_for_confirms();
    ASSERT_TRUE(client.get("segment", true));
    client.close();
  }
  LocalBroker broker(directory_ / "data");
  Client client(broker.port());
  EXPECT_EQ(drain(client, "segment"), numbered("segment-", 2, 19) + Flags({{"new", false}}));
  EXPECT_EQ(drain(client, "log").size(), 5u);
}

// By the names of the queues, which is how that version had them.
TEST_F(Version2, ItsHashExchangesSendKeysWhereTheyDid) {
  const std::vector<std::pair<std::string, std::vector<std::string>>> recorded = {
      {"x-consistent-hash", {"", "k0k2k3k5k6k10k11", "k4k9", "k1k7k8"}},
      {"x-modulus-hash", {"k5k7k8", "k4k6", "k1k2k9k11", "k0k3k10"}}};
  for (int life = 0; life != 2; ++life) {
    LocalBroker broker(directory_ / "data");
    Client client(broker.port());
    for (const auto& [exchange, wanted] : recorded) {
      for (int n = 0; n != 12; ++n) {
        const std::string key = "k" + std::to_string(n);
        client.publish(exchange, key, key);
      }
      std::vector<std::string> keys;
      for (const char* queue : {"a", "b", "c", "d"}) {
        keys.emplace_back();
        for (const auto& [body, redelivered] : drain(client, queue)) keys.back() += body;
      }
      EXPECT_EQ(keys, wanted) << exchange;
    }
    client.declare("0", {.durable = true});  // sorts in front of the others
    client.declare_exchange("new", "x-modulus-hash", true);
    client.bind("0", "new", "");
  }
}

// The first messages of the stream `stream`, without the spaces that fill them up.
Flags first_of_stream(Client& client, std::size_t count) {
  client.qos(100);
  client.consume("stream", "reader", false, {{"x-stream-offset", amqp::Value::text("first")}});
  Flags flags;
  while (flags.size() != count) {
    const std::string body = client.next_delivery().body;
    flags.emplace_back(body.substr(0, body.find(' ')), false);
  }
  return flags;
}

class Release030 : public OldData {
 protected:
  Release030() : OldData("release_0.3.0") {}
};

TEST_F(Release030, ItsMessagesAreThereAndItCanStillGoBack) {
  {
    LocalBroker broker(directory_ / "data");
    Client client(broker.port());
    EXPECT_EQ(drain(client, "quorum").size(), 3U);
    EXPECT_EQ(first_of_stream(client, 20), numbered("stream-", 0, 19));
  }
  EXPECT_TRUE(std::filesystem::is_empty(directory_ / "data/quarantine"));
  EXPECT_FALSE(DataDirectory::has_stream_formats(DataDirectoryPaths(directory_ / "data")));
}

class Version3 : public OldData {
 protected:
  Version3() : OldData("version_3") {}
};

TEST_F(Version3, ItsRunsAndItsTrackingAreThere) {
  const DataDirectoryPaths paths(directory_ / "data");
  {
    LocalBroker broker(paths.path());
    Client client(broker.port());
    EXPECT_EQ(first_of_stream(client, 30), numbered("stream-", 0, 29));
  }
  EXPECT_TRUE(DataDirectory::has_stream_formats(paths));
  const auto stored = DefinitionStore::read(paths.definitions_path());
  ASSERT_TRUE(stored);
  const auto recovery = recover(real_file_system(), paths,
                                {stored->queue_ids, stored->next_queue_id}, nullptr, false);
  ASSERT_TRUE(recovery);
  const auto& tracking = recovery->queues.at(stored->queue_ids.at(0)).tracking;
  ASSERT_TRUE(tracking);
  EXPECT_EQ(tracking->find(Tracked::kPublishingId, "publisher"), 20U);
  EXPECT_EQ(tracking->find(Tracked::kOffset, "consumer"), 12U);
}

}  // namespace
}  // namespace coney::test
