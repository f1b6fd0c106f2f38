// What an extension of the server, such as the management, may rely on.

#include <gtest/gtest.h>

#include <atomic>

#include "broker/server/server_extension.h"
#include "tests/integration/becomes_true.h"
#include "tests/integration/broker.h"
#include "tests/integration/client.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::test {
namespace {

// Holds the topology thread in the first of its two calls.
class SlowExtension final : public ServerExtension {
 public:
  std::string_view name() const override { return "slow"; }
  void expect_update() override {
    ++pending;
    holds.wait(true);
  }
  void apply(const CatalogUpdatePtr& /*update*/) override { --pending; }
  std::optional<std::string> start(Server& /*server*/) override { return std::nullopt; }
  void stop() override { let_go(); }
  void let_go() {
    holds = false;
    holds.notify_all();
  }

  std::atomic<bool> holds = false;
  std::atomic<int> pending = 0;
};

// A shard answers a repeated declaration by itself, so its client may ask the HTTP API before the
// client that has caused the change is answered.
TEST(Extension, ExpectsAnUpdateBeforeAnyClientSeesIt) {
  const TemporaryDirectory directory;
  Server server(broker_config(directory / "data"), system_resources());
  auto made = std::make_unique<SlowExtension>();
  SlowExtension& extension = *made;
  server.extend(std::move(made));
  ASSERT_EQ(server.start(), std::nullopt);
  Client declarer(server.endpoints()[0].port);
  Client watcher(server.endpoints()[0].port);
  ASSERT_TRUE(becomes_true([&] { return extension.pending == 0; }));

  extension.holds = true;
  declarer.send_declare(1, "new");
  declarer.write_out();
  ASSERT_TRUE(becomes_true([&] { return extension.pending == 1; }));
  EXPECT_FALSE(watcher.queue_exists("new"));

  extension.let_go();
  declarer.await_declared(1, "new");
  EXPECT_EQ(extension.pending, 0);
  EXPECT_TRUE(watcher.queue_exists("new"));
}

}  // namespace
}  // namespace coney::test
