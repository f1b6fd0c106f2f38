#include "broker/cluster/joining.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <filesystem>
#include <set>

#include "broker/cluster/inquiry.h"
#include "broker/config/tls_options.h"
#include "broker/log/log.h"

namespace coney {
namespace {

using namespace std::chrono_literals;
using log::Category;
using Answer = JoinAnswer::Kind;
using Request = JoinRequest::Kind;

constexpr auto kPause = 50ms;
constexpr auto kLongestWait = 10s;  // The timeout of an operator's command.

std::vector<std::string> others_in(const std::vector<NodeRecord>& all, const std::string& name) {
  std::vector<std::string> nodes;
  for (const NodeRecord& node : all) {
    if (node.name != name) nodes.push_back(node.name);
  }
  return nodes;
}

// Resolves the configured host name, and derives node names from reverse lookups of its addresses.
std::vector<std::string> nodes_by_dns(const Config& config) {
  boost::asio::io_context context;
  boost::asio::ip::tcp::resolver resolver(context);
  boost::system::error_code error;
  std::set<std::string> nodes;
  const std::string prefix = config.node_name.substr(0, config.node_name.find('@') + 1);
  for (const auto& place : resolver.resolve(config.cluster.dns_host, "", error)) {
    const auto names = resolver.resolve(place.endpoint(), error);
    if (!names.empty()) nodes.insert(prefix + names.begin()->host_name());
  }
  return {nodes.begin(), nodes.end()};
}

struct Nodes {
  std::vector<std::string> others;
  bool may_bootstrap = false;  // This node may bootstrap if the others are in no cluster.
};

Nodes known_nodes(const Config& config) {
  constexpr std::size_t kLeast = 2;
  const ClusterConfig& cluster = config.cluster;
  const bool by_dns = !cluster.dns_host.empty();
  std::vector<std::string> all = by_dns ? nodes_by_dns(config) : cluster.nodes;
  const std::size_t wanted = by_dns ? std::max(cluster.size_hint, kLeast) : kLeast;
  const bool may_bootstrap =
      all.size() >= wanted && *std::ranges::min_element(all) == config.node_name;
  std::erase(all, config.node_name);
  return {std::move(all), may_bootstrap};
}

std::optional<std::string> failure_of(const StorageResult<void>& done) {
  return done ? std::nullopt : std::optional(done.error().message);
}

std::optional<std::string> enter(const JoinAnswer& answer, const std::string& name,
                                 MemberStore& store) {
  const auto own = std::ranges::find(answer.nodes, name, &NodeRecord::name);
  if (own == answer.nodes.end())
    return "the cluster accepted the join, but does not list this node";
  log::info(Category::kDefault, "joined as node number {}; the cluster has {} nodes",
            static_cast<int>(own->number), answer.nodes.size());
  return failure_of(store.join(answer.cluster, own->member, answer.nodes));
}

std::optional<std::string> bootstrap(MemberStore& store) {
  log::info(Category::kDefault, "bootstrapping a new cluster");
  constexpr NodeNumber kFirst{1};
  const auto cluster = static_cast<std::uint64_t>(draw_member(kFirst));  // Any number except 0.
  return failure_of(store.join(cluster, draw_member(kFirst), {}));
}

// Returns the first answer that grants the request, or else a refusal, or else null.
const JoinAnswer* decision(const std::map<std::string, JoinAnswer>& answers) {
  const JoinAnswer* refused = nullptr;
  for (const auto& [name, answer] : answers) {
    if (answer.kind == Answer::kDone) return &answer;
    if (answer.kind == Answer::kRefused) refused = &answer;
  }
  return refused;
}

// Waits for a decision, but only as long as an operator's command may take.
std::optional<std::string> ask(Inquiry& inquiry, JoinAnswer& answer) {
  const auto end = std::chrono::steady_clock::now() + kLongestWait;
  while (std::chrono::steady_clock::now() < end) {
    inquiry.run(kPause);
    const auto answers = inquiry.answers();
    const JoinAnswer* decided = decision(answers);
    if (!decided) continue;
    answer = *decided;
    if (answer.kind == Answer::kRefused) return answer.reason;
    return std::nullopt;
  }
  if (!inquiry.answers().empty()) return "the other node is in no cluster itself";
  const std::string trouble = inquiry.trouble();
  return trouble.empty() ? "the other node does not answer" : trouble;
}

}  // namespace

SetupResult<LinkSettings> place_of(const Config& config) {
  const ClusterConfig& cluster = config.cluster;
  LinkSettings place{cluster.secret, cluster.port, cluster.ip};
  if (cluster.tls.certificate_file.empty()) {
    place.shared_key = std::make_shared<SharedKeyContext>(cluster.secret);
    return place;
  }
  auto credentials = TlsCredentials::open(tls_options(cluster.tls));
  if (!credentials) return credentials.error();
  place.certificates = std::move(*credentials);
  return place;
}

std::optional<std::string> find_cluster(const Config& config, bool is_new, MemberStore& store,
                                        const std::function<bool()>& stopping) {
  const std::string& name = config.node_name;
  const std::vector<std::string> former = others_in(store.nodes(), name);
  const bool looks =
      !former.empty() || config.cluster.nodes.size() > 1 || !config.cluster.dns_host.empty();
  if (!looks) return bootstrap(store);
  if (!is_new && former.empty()) {
    log::notice(Category::kDefault,
                "the node already has definitions, so it does not look for a cluster: see "
                "'coneyctl join_cluster'");
    return bootstrap(store);
  }
  auto place = place_of(config);
  if (!place) return place.error().reason;
  Inquiry inquiry(*place, {Request::kJoin, name, store.identity().member});
  if (auto failure = inquiry.listen()) return failure;
  std::string refused;
  Nodes nodes;
  for (unsigned tries = 0; !stopping(); ++tries) {
    constexpr unsigned kLong = 20;
    if (tries % kLong == 0) {
      nodes = former.empty() ? known_nodes(config) : Nodes{former, false};
      inquiry.ask(nodes.others);
    }
    if (tries == kLong) {
      log::info(Category::kDefault, "looking for the cluster of {}{}{}",
                fmt::join(nodes.others, ", "), inquiry.trouble().empty() ? "" : "; ",
                inquiry.trouble());
    }
    const auto answers = inquiry.answers();
    const JoinAnswer* decided = decision(answers);
    if (decided && decided->kind == Answer::kDone) return enter(*decided, name, store);
    if (decided && std::exchange(refused, decided->reason) != decided->reason) {
      log::warning(Category::kDefault, "the cluster refuses to add this node: {}", refused);
    }
    const bool is_majority = answers.size() + 1 > (nodes.others.size() + 1) / 2;
    // A node that is in a cluster answers later than the others, because it has to commit the join.
    if (nodes.may_bootstrap && !decided && is_majority && !inquiry.expects_answer())
      return bootstrap(store);
    inquiry.run(kPause);
  }
  return "stopped while looking for the cluster";
}

std::optional<std::string> join_cluster(const Config& config, DataDirectory& data,
                                        const std::string& node) {
  const std::string& name = config.node_name;
  if (config.cluster.secret.empty()) return "cluster.secret is not set";
  if (node == name) return "a node cannot join itself";
  if (std::filesystem::exists(data.cluster_path())) {
    auto store = MemberStore::open(data.cluster_path());
    if (!store) return store.error().message;
    if (!others_in((*store)->nodes(), name).empty()) {
      return "the node is part of a cluster already: take it out of it with 'coneyctl reset'";
    }
  }
  auto place = place_of(config);
  if (!place) return place.error().reason;
  Inquiry inquiry(*place, {Request::kJoin, name, draw_member()});
  inquiry.ask({node});
  JoinAnswer answer;
  if (auto failure = ask(inquiry, answer)) return node + ": " + *failure;
  if (auto cleared = data.clear(); !cleared) return cleared.error().message;
  auto store = MemberStore::open(data.cluster_path());
  if (!store) return store.error().message;
  return enter(answer, name, **store);
}

std::optional<std::string> leave_cluster(const Config& config, const DataDirectoryPaths& data) {
  if (!std::filesystem::exists(data.cluster_path())) return std::nullopt;
  auto store = MemberStore::open(data.cluster_path());
  if (!store) return store.error().message;
  const std::vector<std::string> others = others_in((*store)->nodes(), config.node_name);
  if (others.empty()) return std::nullopt;
  auto place = place_of(config);
  if (!place) return place.error().reason;
  Inquiry inquiry(*place, {Request::kLeave, config.node_name, (*store)->identity().member});
  inquiry.ask(others);
  JoinAnswer answer;
  auto failure = ask(inquiry, answer);
  if (!failure) return std::nullopt;
  return "the other nodes have not removed this node from the cluster: " + *failure +
         ". 'coneyctl force_reset' resets the node without them";
}

Standing ask_standing(const Config& config, const LinkSettings& place, const NodeIdentity& identity,
                      const std::vector<NodeRecord>& nodes) {
  const std::vector<std::string> others = others_in(nodes, config.node_name);
  Inquiry inquiry(place, {Request::kVerify, config.node_name, identity.member});
  inquiry.ask(others);
  inquiry.run(500ms);
  const auto answers = inquiry.answers();
  if (answers.size() <= others.size() / 2) return Standing::kMember;
  Standing standing = Standing::kForgotten;
  for (const auto& [name, answer] : answers) {
    if (answer.kind != Answer::kRefused) return Standing::kMember;
    // A node of 0.2.0 does not name its cluster.
    if (answer.cluster != 0 && answer.cluster != identity.cluster)
      standing = Standing::kOtherCluster;
  }
  return standing;
}

}  // namespace coney
