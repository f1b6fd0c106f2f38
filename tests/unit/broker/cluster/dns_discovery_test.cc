#include "broker/cluster/dns_discovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace coney {
namespace {

using testing::ElementsAre;

TEST(DnsDiscovery, NodeNamesHaveTheFormOfThisNodesName) {
  const std::map<std::string, std::string> names{{"10.0.0.1", "mq-0.nodes.shop.svc.cluster.local"},
                                                 {"10.0.0.2", "mq-1.nodes.shop.svc.cluster.local"},
                                                 {"10.0.0.3", ""}};
  EXPECT_THAT(node_names_like("r@mq-1", names), ElementsAre("r@mq-0", "r@mq-1"));
  EXPECT_THAT(node_names_like("r@mq-1.nodes.shop", names),
              ElementsAre("r@mq-0.nodes.shop", "r@mq-1.nodes.shop"));
  EXPECT_THAT(node_names_like("r@10.0.0.3", names),
              ElementsAre("r@10.0.0.1", "r@10.0.0.2", "r@10.0.0.3"));
}

TEST(DnsDiscovery, FullNamesMayDifferInLength) {
  EXPECT_THAT(
      node_names_like("r@a.example", {{"10.0.0.1", "a.example"}, {"10.0.0.2", "b.west.example"}}),
      ElementsAre("r@a.example", "r@b.west.example"));
}

}  // namespace
}  // namespace coney
