#include "broker/config/keys/keys.h"
#include "broker/config/keys/tls_options.h"

namespace coney {
namespace {

using namespace setting;

constexpr ConfigKey kClusterKeys[] = {
    {.key = "cluster_formation.peer_discovery_backend",
     .section = Section::kCluster,
     .fallback = "classic_config",
     .help =
         "Where a new node has the names of the others from: `classic_config` or `dns` (or their "
         "long names, `rabbit_peer_discovery_...`). Others have no effect: the node is on its "
         "own until it joins another by `coneyctl join_cluster`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.node_finder = v.text; }},
    {.key = "cluster_formation.classic_config.nodes.$number",
     .section = Section::kCluster,
     .help = "A node of the cluster, as `rabbit@host`; all nodes have the same list, themselves "
             "included. Nothing comes of it without `cluster.secret`.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.cluster_nodes[n] = v.text; }},
    {.key = "cluster_formation.dns.hostname",
     .section = Section::kCluster,
     .help = "With `dns`: a name whose addresses are those of all nodes. What these addresses are "
             "called has to be what the nodes are called behind the `@`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster.dns_host = v.text; }},
    {.key = "cluster_formation.target_cluster_size_hint",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 255},
     .help = "With `dns`: how many nodes there have to be before they found a cluster; 2 when not "
             "set.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.cluster.size_hint = static_cast<std::size_t>(v.integer);
         }},
    {.key = "net_ticktime",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 2'000'000'000},
     .fallback = "60",
     .help = "Seconds for which a node that has fallen silent keeps its exclusive and transient "
             "queues. Leaders move much sooner.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.cluster.net_ticktime = std::chrono::seconds(v.integer);
         }},
    {.key = "cluster.secret",
     .section = Section::kCluster,
     .help = "What all nodes of the cluster know and nobody else. It is never sent. When not set, "
             "it is what stands in a file `.erlang.cookie` in the data directory. With it the node "
             "takes part in a cluster, if only in one of its own that others can join.",
     .secret = true,
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster.secret = v.text; }},
    {.key = "cluster.port",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 65'535},
     .fallback = "25672",
     .help = "Port of the links between nodes, the same on all of them.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.cluster.port = static_cast<uint16_t>(v.integer); }},
    {.key = "cluster.ip",
     .section = Section::kCluster,
     .value = {.type = Type::kAddress},
     .fallback = "all addresses",
     .help = "Address of the links between nodes.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster.ip = v.text; }},
    {.key = "distribution.listener.interface",
     .section = Section::kCluster,
     .value = {.type = Type::kAddress},
     .help = "RabbitMQ's name for `cluster.ip`, which wins when both are set.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           if (d.config.cluster.ip.empty()) d.config.cluster.ip = v.text;
         }},
};

}  // namespace

std::span<const ConfigKey> cluster_keys() {
  static const std::vector<ConfigKey> kRows = [] {
    std::vector<ConfigKey> rows(std::begin(kClusterKeys), std::end(kClusterKeys));
    add_rows<&Draft::cluster_tls, kTlsOptions, kTlsFileOptions>(
        rows, {.prefix = "cluster.ssl_options.",
               .section = Section::kCluster,
               .like = "ssl_options.",
               .whose = "the links between nodes, all of which have to have a certificate then",
               .coneys_own = true});
    return rows;
  }();
  return kRows;
}

}  // namespace coney
