#include "broker/cluster/joining.h"

#include <algorithm>
#include <filesystem>

#include "broker/base/log/log.h"
#include "broker/cluster/bootstrap_rule.h"
#include "broker/cluster/dns_discovery.h"
#include "broker/cluster/inquiry.h"
#include "broker/config/peer_discovery.h"
#include "broker/config/tls_options.h"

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
  return inquiry.nodes().front().state;
}

// Asks the other nodes to let this node join, until one does or this node has to bootstrap.
class Search {
 public:
  // `former` are the other nodes of the cluster from which this node has resigned, if it has.
  Search(const Config& config, const LinkSettings& place, MemberStore& store,
         const std::vector<std::string>& former)
      : name_(config.node_name),
        store_(store),
        inquiry_(place, {Request::kJoin, name_, store.identity().member}),
        listed_(former.empty() ? config.cluster.nodes : former),
        dns_host_(config.cluster.dns_host) {
    if (!former.empty()) return;
    inquiry_.answer_with([this](const JoinRequest& request) {
      if (request.kind == Request::kRestore) {
        restoring_.insert(request.name);
        inquiry_.ask({request.name});
      }
      return JoinAnswer{Answer::kUndecided};
    });
    rule_.emplace(config.cluster, name_, std::chrono::steady_clock::now());
    if (!dns_host_.empty()) dns_.emplace(dns_host_, name_);
  }

  std::optional<std::string> run(const WaitObserver& observer) {
    constexpr unsigned kTriesPerLookup = 3, kTriesPerReport = 10;
    if (auto failure = inquiry_.listen()) return failure;
    for (unsigned tries = 0; !observer.should_stop(); ++tries) {
      if (tries % kTriesPerLookup == 0) ask_listed_nodes();
      if (tries != 0 && tries % kTriesPerReport == 0) observer.report(wait());
      inquiry_.run(kPause);
      const auto answers = inquiry_.answers();
      const JoinAnswer* decided = decision(answers);
      if (decided && decided->kind == Answer::kDone) return enter(*decided, name_, store_);
      if (rule_ && should_bootstrap(answers)) return bootstrap(store_);
    }
    return "stopped while looking for the cluster";
  }

 private:
  void ask_listed_nodes() {
    if (dns_) listed_ = dns_->nodes();
    std::vector<std::string> others = listed_;
    std::erase(others, name_);
    inquiry_.ask(others);
  }

  ClusterWait wait() const {
    ClusterWait wait{"looking for its cluster", inquiry_.nodes()};
    if (dns_ && !dns_->trouble().empty())
      wait.goal += " (" + dns_host_ + ": " + dns_->trouble() + ")";
    return wait;
  }

  bool should_bootstrap(const std::map<std::string, JoinAnswer>& answers) {
    BootstrapRule::View view{.listed = listed_,
                             .callers = inquiry_.take_callers(),
                             .expects_answer = inquiry_.expects_answer(),
                             .is_refused = decision(answers) != nullptr,
                             .suspects_cluster = inquiry_.suspects_cluster()};
    for (const auto& [name, answer] : answers) {
      if (answer.kind == Answer::kUndecided) view.undecided.insert(name);
      answer.backup != 0 ? void(restoring_.insert(name)) : void(restoring_.erase(name));
    }
    view.is_refused |= !restoring_.empty();
    const auto verdict = rule_->judge(view, std::chrono::steady_clock::now());
    if (verdict == BootstrapRule::Verdict::kAlone) {
      log::warning(
          Category::kDefault,
          "the node gives up {}. It starts a new cluster, which nodes without data can join",
          to_string(wait()));
    }
    return verdict != BootstrapRule::Verdict::kLookOn;
  }

  const std::string& name_;
  MemberStore& store_;
  Inquiry inquiry_;
  std::vector<std::string> listed_;
  const std::string& dns_host_;
  std::optional<BootstrapRule> rule_;  // A node that has resigned never bootstraps.
  std::optional<DnsDiscovery> dns_;
  // These nodes have a backup. They stay here while they are silent, because they may be starting.
  std::set<std::string> restoring_;
};

// A node of 0.2.0 does not name its cluster.
bool is_of_other_cluster(const JoinAnswer& answer, const NodeIdentity& identity) {
  return answer.cluster != 0 && answer.cluster != identity.cluster;
}

Standing standing_of(const std::map<std::string, JoinAnswer>& answers, std::size_t asked,
                     const NodeIdentity& identity) {
  if (answers.size() <= asked / 2) return Standing::kMember;
  Standing standing = Standing::kForgotten;
  for (const auto& [name, answer] : answers) {
    if (answer.kind != Answer::kRefused) return Standing::kMember;
    if (is_of_other_cluster(answer, identity)) standing = Standing::kOtherCluster;
  }
  return standing;
}

// `store` knows other nodes. Returns an error text unless `node` is one of them, and agrees.
std::optional<std::string> check_membership(const Config& config, const LinkSettings& place,
                                            const MemberStore& store, const std::string& node) {
  const auto known = std::ranges::find(store.nodes(), node, &NodeRecord::name);
  if (known != store.nodes().end() &&
      ask_standing(config, place, store.identity(), {*known}).standing == Standing::kMember) {
    return std::nullopt;
  }
  return "the node is part of a cluster already: take it out of it with 'coneyctl reset'";
}

}  // namespace

SetupResult<LinkSettings> place_of(const Config& config) {
  const ClusterConfig& cluster = config.cluster;
  LinkSettings place{cluster.secret, cluster.port_of(config.node_name), cluster.ip,
                     cluster.accepted_secret, std::bind_front(&ClusterConfig::port_of, cluster)};
  if (cluster.tls.certificate_file.empty()) {
    place.shared_key = std::make_shared<SharedKeyContext>(cluster.secret, cluster.accepted_secret);
    return place;
  }
  auto credentials = TlsCredentials::open(tls_options(cluster.tls));
  if (!credentials) return credentials.error();
  place.certificates = std::move(*credentials);
  return place;
}

bool has_node_data(const DataDirectoryPaths& data) {
  std::error_code error;
  return std::filesystem::exists(data.cluster_path(), error) ||
         std::filesystem::exists(data.definitions_path(), error);
}

std::optional<std::string> check_discovery(const Config& config, const DataDirectoryPaths& data) {
  std::error_code error;
  const bool is_member = std::filesystem::exists(data.cluster_path(), error);
  if (is_member && config.cluster.secret.empty())
    return "the node belongs to a cluster, but cluster.secret is not set";
  if (config.cluster.discovery_fault.empty() || has_node_data(data)) return std::nullopt;
  return "the node is configured for a cluster, but would serve alone: " +
         config.cluster.discovery_fault;
}

std::optional<std::string> check_node_name(const Config& config, const std::string& fixed_name) {
  if (fixed_name.empty() || fixed_name == config.node_name) return std::nullopt;
  return "the node is " + fixed_name + " in its cluster, and cannot be renamed to " +
         config.node_name;
}

std::optional<std::string> find_cluster(const Config& config, bool is_new, MemberStore& store,
                                        const WaitObserver& observer) {
  const std::vector<std::string> former = others_in(store.nodes(), config.node_name);
  const bool discovers = is_new && seeks_other_nodes(config.cluster, config.node_name);
  if (former.empty() && !discovers) return bootstrap(store);
  auto place = place_of(config);
  if (!place) return place.error().reason;
  return Search(config, *place, store, former).run(observer);
}

std::optional<std::string> join_cluster(const Config& config, DataDirectory& data,
                                        const std::string& node) {
  const std::string& name = config.node_name;
  if (config.cluster.secret.empty()) return "cluster.secret is not set";
  if (node == name) return "a node cannot join itself";
  auto place = place_of(config);
  if (!place) return place.error().reason;
  if (std::filesystem::exists(data.cluster_path())) {
    auto store = MemberStore::open(data.cluster_path());
    if (!store) return store.error().message;
    const bool is_alone = (*store)->nodes().size() < 2;
    if (!is_alone) return check_membership(config, *place, **store, node);
  }
  Inquiry inquiry(*place, {Request::kJoin, name, draw_member()});
  inquiry.ask({node});
  JoinAnswer answer;
  if (auto failure = ask(inquiry, answer)) return node + ": " + *failure;
  if (auto cleared = data.clear(); !cleared) return cleared.error().message;
  auto store = MemberStore::open(data.cluster_path());
  if (!store) return store.error().message;
  return enter(answer, name, **store);
}

std::optional<std::string> leave_cluster(const Config& config, const DataDirectoryPaths& data,
                                         const QueueLosses& losses) {
  if (!std::filesystem::exists(data.cluster_path())) return std::nullopt;
  auto store = MemberStore::open(data.cluster_path());
  if (!store) return store.error().message;
  const std::vector<std::string> others = others_in((*store)->nodes(), config.node_name);
  if (others.empty()) return std::nullopt;
  auto place = place_of(config);
  if (!place) return place.error().reason;
  Inquiry inquiry(*place, {Request::kLeave, config.node_name, (*store)->identity().member, losses});
  inquiry.ask(others);
  JoinAnswer answer;
  auto failure = ask(inquiry, answer);
  if (!failure) return std::nullopt;
  return "the other nodes have not removed this node from the cluster: " + *failure +
         ". 'coneyctl force_reset' resets the node without them";
}

StandingReport ask_standing(const Config& config, const LinkSettings& place,
                            const NodeIdentity& identity, const std::vector<NodeRecord>& nodes) {
  const std::vector<std::string> others = others_in(nodes, config.node_name);
  Inquiry inquiry(place, {Request::kVerify, config.node_name, identity.member});
  inquiry.ask(others);
  inquiry.run(500ms);
  return {standing_of(inquiry.answers(), others.size(), identity), inquiry.nodes()};
}

// Counting the nodes is quick, but misses a majority that this node reaches only in part, or that
// holds this node's votes. A leader proves that majority, once it cannot owe its lease to this
// node.
bool await_majority_of_others(const Config& config, const LinkSettings& place,
                              const MemberStore& store, const WaitObserver& observer) {
  constexpr auto kFormerLeaderIsForgotten = 10s;
  const auto leaders_count_from = std::chrono::steady_clock::now() + kFormerLeaderIsForgotten;
  Inquiry inquiry(place, {Request::kVerify, config.node_name, store.identity().member});
  inquiry.ask(others_in(store.nodes(), config.node_name));
  while (!observer.should_stop()) {
    inquiry.run(200ms);
    std::vector<AwaitedNode> nodes = inquiry.nodes();
    std::size_t running = 0;
    for (const auto& [name, answer] : inquiry.answers()) {
      if (is_of_other_cluster(answer, store.identity())) {
        std::ranges::find(nodes, name, &AwaitedNode::name)->state = "it belongs to another cluster";
      } else if (answer.kind != Answer::kUndecided) {
        if (2 * ++running > store.nodes().size()) return true;
        if (answer.has_leader && std::chrono::steady_clock::now() >= leaders_count_from)
          return true;
      }
    }
    observer.report(
        {"waiting for the other nodes to form a majority, because its log is damaged (if they "
         "cannot, put the log's files back, or see 'coneyctl help recover_majority')",
         std::move(nodes)});
  }
  return false;
}

}  // namespace coney
