#include <gtest/gtest.h>

#include "broker/topology/topology_state.h"
#include "tests/unit/broker/topology/running_topology.h"

namespace coney {
namespace {

class DeferredChanges : public testing::Test {
 protected:
  DeferredChanges() {
    state_.join_cluster(NodeNumber{1}, 1);
    state_.apply(VhostPut{share(VhostRecord{.name = "/"})});
    commit();
  }
  void declare(const std::string& name, bool durable) {
    state_.apply(QueuePut{share(QueueRecord{.vhost = "/", .name = name, .durable = durable})});
  }
  void commit() { EXPECT_FALSE(state_.commit(++entry_)); }
  // The last entry and the names of the queues.
  std::string stored() {
    const auto loaded = state_.store()->load();
    std::string text = std::to_string(loaded->last_entry);
    for (const QueueRecord& queue : loaded->definitions.queues) text += queue.name;
    return text;
  }

  TemporaryDirectory directory_;
  TopologyState state_{*DefinitionStore::open(directory_ / "definitions.db"), 1};
  std::uint64_t entry_ = 0;
};

TEST_F(DeferredChanges, AreStoredBeforeTheNextDurableChange) {
  declare("a", false);
  commit();
  EXPECT_EQ(stored(), "1");
  declare("b", false);
  declare("c", true);
  commit();
  EXPECT_EQ(stored(), "3abc");
}

TEST_F(DeferredChanges, OutlastTheRollbackOfALaterTransaction) {
  declare("a", false);
  commit();
  for (const bool durable : {false, true}) {
    declare("b", durable);
    state_.rollback();
  }
  EXPECT_FALSE(state_.store_deferred());
  EXPECT_EQ(stored(), "2a");
}

TEST_F(DeferredChanges, AreLimitedInNumber) {
  for (int n = 0; n != 300; ++n) {
    declare("q" + std::to_string(n), false);
    commit();
  }
  EXPECT_GT(state_.store()->load()->last_entry, 250U);
}

}  // namespace
}  // namespace coney
