#include "broker/config/keys/keys.h"
#include "broker/config/keys/tls_options.h"

namespace coney {
namespace {

using namespace setting;

constexpr ConfigKey kClusterKeys[] = {
    {.key = "cluster_formation.peer_discovery_backend",
     .section = Section::kCluster,
     .fallback = "classic_config",
     .help = "How a new node discovers its peers: `classic_config`, `dns` or `k8s` (or their long "
             "names, `rabbit_peer_discovery_...`). With another backend, a node without data "
             "refuses to start.",
     .set = [](Draft& d, const Name&, const Value& v) { d.node_finder = v.text; }},
    {.key = "cluster_formation.classic_config.nodes.$number",
     .section = Section::kCluster,
     .help = "A node of the cluster, as `rabbit@host`. Give every node the same list; a node may "
             "leave itself out. Without a secret, a node without data refuses to start.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.cluster_nodes[n] = v.text; }},
    {.key = "cluster_formation.dns.hostname",
     .section = Section::kCluster,
     .help = "With `dns`: a host name that resolves to the addresses of all nodes. A reverse "
             "lookup of each address must return the host of that node's name, which may be "
             "followed by more of the domain.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster.dns_host = v.text; }},
    {.key = "cluster_formation.k8s.seed_node",
     .section = Section::kCluster,
     .help = "With `k8s`: the node that bootstraps the cluster. When not set, it is the pod with "
             "the first ordinal.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster.seed_node = v.text; }},
    {.key = "cluster_formation.k8s.ordinal_start",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .maximum = kInt32Max},
     .fallback = "0",
     .help = "With `k8s`: the first ordinal of the StatefulSet.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.first_ordinal = static_cast<uint32_t>(v.integer); }},
    {.key = "cluster_formation.discovery_retry_limit",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .maximum = kInt32Max, .infinity = true, .unlimited = true},
     .fallback = "30",
     .help = "For how many intervals a node without data looks for its peers before it bootstraps "
             "a cluster alone. With `unlimited`, it waits for a majority of them.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.cluster.discovery_retries = limit<uint32_t>(v); }},
    {.key = "cluster_formation.discovery_retry_interval",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .maximum = kInt32Max},
     .fallback = "1000",
     .help = "Length of such an interval in milliseconds.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.cluster.discovery_interval = milliseconds(v.integer); }},
    {.key = "cluster_formation.target_cluster_size_hint",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 255},
     .help = "How many nodes the cluster is to have. The health check "
             "`reached-target-cluster-size` fails until so many have joined, and discovery takes "
             "this as the size of the cluster.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.cluster.size_hint = static_cast<std::size_t>(v.integer);
         }},
    {.key = "node_tags.$tag",
     .section = Section::kCluster,
     .value = {.may_be_empty = true},
     .help = "A label of this node, such as its [zone](zones.md).",
     .set = [](Draft& d, const Name& n,
               const Value& v) { d.config.placement.node_tags[n] = v.text; }},
    {.key = "cluster_tags.$tag",
     .section = Section::kCluster,
     .value = {.may_be_empty = true},
     .help = "A label of the cluster. A node that has any replaces the global parameter "
             "`cluster_tags` at its start.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.config.cluster_tags[n] = v.text; }},
    {.key = "quorum_queue.member_placement_tag",
     .section = Section::kCluster,
     .help = "The node tag whose values are the zones for quorum queues, mirrored queues and "
             "streams.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.placement.zone_tag = v.text; }},
    {.key = "quorum_queue.initial_cluster_size",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kInt32Max},
     .help = "Number of replicas of a quorum queue without `x-quorum-initial-group-size`. The "
             "highest value of all nodes counts, or 3 if none has one. Existing queues grow to"
             " it, and do not shrink.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.placement.quorum_replicas = static_cast<std::size_t>(v.integer);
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
             "not set, it is [RabbitMQ's cookie](clusters.md#the-secret). A node with a secret is "
             "always part of a cluster, if only a one-node cluster that other nodes can join.",
     .secret = true,
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster.secret = v.text; }},
    {.key = "cluster.accepted_secret",
     .section = Section::kCluster,
     .help = "A second secret that this node accepts from other nodes, for a "
             "[rotation](clusters.md#rotating-the-secret-and-the-certificates).",
     .secret = true,
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.cluster.accepted_secret = v.text; }},
    {.key = "cluster.port",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 65'535},
     .fallback = "25672",
     .help = "Port for the links between nodes. It must be the same on all nodes.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.cluster.port = static_cast<uint16_t>(v.integer); }},
    {.key = "cluster.node_port.$name",
     .section = Section::kCluster,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 65'535},
     .help = "Replaces `cluster.port` for the nodes `$name@...`, so that several nodes can share "
             "one address. Give every node the same lines.",
     .coneys_own = true,
     .set =
         [](Draft& d, const Name& n, const Value& v) {
           d.config.cluster.node_ports[n] = static_cast<uint16_t>(v.integer);
         }},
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
         .whose = "the links between nodes; if one node has one, every node needs a certificate",
         .coneys_own = true});
    return rows;
  }();
  return kRows;
}

}  // namespace coney
