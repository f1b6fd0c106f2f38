#include "broker/config/keys/keys.h"
#include "broker/config/keys/tls_options.h"

namespace coney {
namespace {

using namespace setting;

constexpr ConfigKey kClusterKeys[] = {
    {.key = "cluster_formation.peer_discovery_backend",
     .section = Section::kCluster,
     .fallback = "classic_config",
     .help = "How a new node discovers its peers: `classic_config` or `dns` (or their long names, "
             "`rabbit_peer_discovery_...`). Other backends have no effect: the node runs alone "
             "until it joins a cluster with `coneyctl join_cluster`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.node_finder = v.text; }},
    {.key = "cluster_formation.classic_config.nodes.$number",
     .section = Section::kCluster,
     .help = "A node of the cluster, as `rabbit@host`. Give every node the same list, including "
             "the node itself. The list has no effect without `cluster.secret`.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.cluster_nodes[n] = v.text; }},
    {.key = "cluster_formation.dns.hostname",
     .section = Section::kCluster,
     .help = "With `dns`: a host name that resolves to the addresses of all nodes. A reverse "
             "lookup of each address must return the part of that node's name after the `@`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster.dns_host = v.text; }},
    {.key = "cluster_formation.target_cluster_size_hint",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 255},
     .help = "With `dns`: how many nodes must be discovered before they bootstrap a cluster; 2 "
             "when not set.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.cluster.size_hint = static_cast<std::size_t>(v.integer);
         }},
    {.key = "net_ticktime",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 2'000'000'000},
     .fallback = "60",
     .help = "Seconds for which an unresponsive node keeps its exclusive and transient queues. "
             "Leaders fail over much sooner.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.cluster.net_ticktime = std::chrono::seconds(v.integer);
         }},
    {.key = "cluster.secret",
     .section = Section::kCluster,
     .help = "Secret that all nodes of the cluster share. It is never sent over the network. When "
             "not set, it is read from the file `.erlang.cookie` in the data directory. A node "
             "with a secret is always part of a cluster, if only a one-node cluster that other "
             "nodes can join.",
     .secret = true,
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster.secret = v.text; }},
    {.key = "cluster.port",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 65'535},
     .fallback = "25672",
     .help = "Port for the links between nodes. It must be the same on all nodes.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.cluster.port = static_cast<uint16_t>(v.integer); }},
    {.key = "cluster.ip",
     .section = Section::kCluster,
     .value = {.type = Type::kAddress},
     .fallback = "all addresses",
     .help = "Address for the links between nodes.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster.ip = v.text; }},
    {.key = "distribution.listener.interface",
     .section = Section::kCluster,
     .value = {.type = Type::kAddress},
     .help = "RabbitMQ's name for `cluster.ip`. If both are set, `cluster.ip` takes precedence.",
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
        rows,
        {.prefix = "cluster.ssl_options.",
         .section = Section::kCluster,
         .like = "ssl_options.",
         .whose = "the links between nodes; if one node uses TLS, every node needs a certificate",
         .coneys_own = true});
    return rows;
  }();
  return kRows;
}

}  // namespace coney
