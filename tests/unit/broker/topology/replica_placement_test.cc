#include <gtest/gtest.h>

#include "broker/topology/commands.h"
#include "broker/topology/topology_state.h"

namespace coney {
namespace {

TEST(ReplicaPlacement, AQueueKeepsItsFirstVotersUntilItHasHadALeader) {
  TopologyState state(nullptr, 1);
  state.join_cluster(NodeNumber{1}, 1);
  const auto run = [&state](const TopologyCommand& command) {
    execute(state, command);
    state.review_replicas();
    state.complete();
    state.commit();
    state.take_changes();
  };
  for (const char* name : {"a", "b", "c", "d"}) run(AddNode{name, MemberId{0x100}});
  state.apply(VhostPut{share(VhostRecord{.name = "/"})});
  run(DeclareQueue{{.vhost = "/", .name = "q", .type = "quorum", .durable = true}});
  const auto queue = [&state] { return state.catalog().find_vhost("/")->find_queue("q"); };
  const MemberId leaving = queue()->members.at(2);

  run(RemoveNode{std::string(state.catalog().node_name(node_of(leaving)))});
  EXPECT_EQ(queue()->bootstrap_count, 3U);
  EXPECT_TRUE(state.has_put_off_replicas());

  state.bootstrapped_queues().add(queue()->stored_id, NodeNumber{1});
  run(CatchUp{});
  EXPECT_NE(queue()->members.at(2), leaving);
}

}  // namespace
}  // namespace coney
