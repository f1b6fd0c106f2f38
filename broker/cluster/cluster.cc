#include "broker/cluster/cluster.h"

#include <algorithm>
#include <filesystem>

#include "broker/base/log/log.h"
#include "broker/cluster/advertised_addresses.h"
#include "broker/cluster/connection_counts.h"
#include "broker/cluster/joining.h"
#include "broker/cluster/link_messages.h"
#include "broker/cluster/restoring.h"
#include "broker/config/peer_discovery.h"
#include "broker/shard/shard.h"
#include "broker/topology/topology.h"

namespace coney {
namespace {

std::string refusal(std::string reason) {
  return encode(JoinAnswer{JoinAnswer::Kind::kRefused, std::move(reason)});
}

std::string refusal(const TopologyAnswer& answer) {
  return refusal(answer.refused ? answer.refused->text : answer.error->text);
}

}  // namespace

std::optional<std::string> Cluster::open(const Config& config, const DataDirectoryPaths& data,
                                         const WaitObserver& observer,
                                         std::unique_ptr<Cluster>& cluster) {
  auto opened = MemberStore::open(data.cluster_path());
  if (!opened) return opened.error().message;
  MemberStore& store = **opened;
  const bool is_new = !std::filesystem::exists(data.definitions_path());
  const bool was_just_restored = store.identity().cluster == 0 && restored_backup_mark(data) != 0;
  if (store.identity().cluster == 0) {
    if (auto failure = find_cluster(config, is_new, store, observer)) return failure;
  }
  const bool is_alone = store.nodes().size() < 2;
  if (is_alone && !is_new && !was_just_restored &&
      seeks_other_nodes(config.cluster, config.node_name)) {
    log::warning(log::Category::kDefault,
                 "THIS NODE IS ALONE, although it is configured for a cluster. It has data, so it "
                 "does not look for other nodes. Nodes without data can join it; for nodes with "
                 "data, see 'coneyctl help join_cluster'");
  }
  if (auto failure = check_node_name(config, store.fixed_name())) return failure;
  auto place = place_of(config);
  if (!place) return place.error().reason;
  cluster.reset(new Cluster(config, std::move(*place), std::move(*opened)));
  return std::nullopt;
}

Cluster::Cluster(const Config& config, LinkSettings place, std::unique_ptr<MemberStore> store)
    : config_(config), place_(std::move(place)), store_(std::move(store)), nodes_(store_->nodes()) {
  mesh_ = std::make_unique<Mesh>(store_->identity(), place_, *this);
  mesh_->set_nodes(nodes_);
}

Cluster::~Cluster() {
  stop();
}

// A restored node that was interrupted in its first start still lists the lost nodes.
bool Cluster::is_alone() const {
  return store_->nodes().size() < 2 || std::ranges::all_of(
                                           store_->nodes(),
                                           [this](const NodeRecord& node) {
                                             return node.member == member() ||
                                                    std::ranges::count(lost(), node.member) != 0;
                                           });
}

void Cluster::tell_listener(NodeNumber to, const std::string& message) {
  mesh_->send(to, Lane::kMessages, std::string{0, kForListener} + message);
}

std::optional<std::string> Cluster::start(Topology& topology, const std::vector<Shard*>& shards) {
  shards_ = shards;
  topology_ = &topology;
  metadata_ = std::make_unique<MetadataLog>(
      *store_, version_, topology.catalog(), *this, topology.last_entry(),
      [&topology] { topology.wake(); }, config_.cluster.net_ticktime);
  topology.set_change_log(*metadata_);
  handover_.emplace(self(), *metadata_, shards);
  if (is_alone() && topology.last_entry() == 0) {
    if (auto failure = check_restored_node_is_first(config_)) return failure;
  }
  return mesh_->start(static_cast<unsigned>(shards.size()));
}

void Cluster::stop() {
  if (mesh_) mesh_->stop();
}

void Cluster::hand_over_votes() {
  std::unique_lock lock(mutex_);
  if (nodes_.size() != 2) return;
  const NodeRecord other = nodes_[nodes_[0].number == self() ? 1 : 0];
  if (!is_connected(other.number) || !version_.has(other.number, link_version::kHandover)) return;
  lock.unlock();
  handover_->announce_stop(self());
  send_metadata(other.number, link_message(LinkMessage::kStopping));
  if (handover_->await_end()) {
    log::info(log::Category::kDefault, "node {} continues with this node's votes", other.name);
  } else {
    log::notice(log::Category::kDefault,
                "node {} has not taken over all of this node's votes, and needs this node for a "
                "majority",
                other.name);
  }
}

StorageResult<bool> Cluster::resign(LogFileNumber since) {
  if (store_->nodes().size() < 2) return false;
  if (auto resigned = store_->resign(since); !resigned) return resigned.error();
  return true;
}

bool Cluster::await_majority_of_others(const WaitObserver& observer) const {
  return coney::await_majority_of_others(config_, place_, *store_, observer);
}

StandingReport Cluster::ask_standing() {
  std::unique_lock lock(mutex_);
  const std::vector<NodeRecord> nodes = nodes_;
  lock.unlock();
  return coney::ask_standing(config_, place_, store_->identity(), nodes);
}

// --- links ---------------------------------------------------------------------------------------

void Cluster::send(NodeNumber to, std::uint64_t losses, std::vector<Parcel> batches) {
  mesh_->send(to, Lane::kMessages, std::move(batches), losses);
}

void Cluster::overtake(NodeNumber to, std::uint64_t losses, Parcel batch) {
  batch.insert(batch.begin(), Payload::of(link_message(LinkMessage::kOvertakingBatch)));
  mesh_->send(to, Lane::kAgreement, std::vector<Parcel>{std::move(batch)}, losses);
}

void Cluster::send_metadata(NodeNumber to, std::string message) {
  mesh_->send(to, Lane::kAgreement, std::move(message));
}

template <typename Told>
void Cluster::tell_shards(const Told& mail) {
  for (Shard* shard : shards_) {
    std::vector<Mail> batch;
    batch.emplace_back(mail);
    shard->deliver_mail(batch);
  }
}

void Cluster::connected(NodeNumber node, const LinkGreeting& peer) {
  version_.connected(node, peer.version);
  tell_shards({node, true, static_cast<unsigned>(peer.shards)});
  metadata_->connected(node, peer);
  meters_->node_linked();
  if (listener_) listener_->link_changed(node, true);
  std::lock_guard lock(mutex_);
  if (!alarm_.empty()) send_metadata(node, link_message(LinkMessage::kAlarm, alarm_));
  if (!counts_.empty()) send_metadata(node, link_message(LinkMessage::kConnectionCounts, counts_));
  if (stream_addresses_->own() != AdvertisedAddresses()) tell_stream_addresses(node);
}

void Cluster::disconnected(NodeNumber node) {
  shared_messages_[static_cast<std::size_t>(node)] = {};
  tell_shards({node, false});
  metadata_->disconnected(node);
  handover_->link_lost();
  limits_->set_elsewhere(node, {});
  meters_->node_lost(node);
  stream_addresses_->set_other(node, {});
  if (listener_) listener_->link_changed(node, false);
}

void Cluster::ended(NodeNumber node) {
  metadata_->ended(node);
}

void Cluster::tell_shards(const PeerLinkMail& link) {
  connected_[static_cast<std::size_t>(link.node)].store(link.connected, std::memory_order_relaxed);
  tell_shards<PeerLinkMail>(link);
}

void Cluster::tell_alarm(const std::string& reason) {
  std::lock_guard lock(mutex_);
  alarm_ = reason;
  tell_all(link_message(LinkMessage::kAlarm, alarm_));
}

void Cluster::tell_counts() {
  const auto counts = limits_->take_changed();
  if (!counts) return;
  std::lock_guard lock(mutex_);
  counts_ = encode_counts(*counts);
  tell_all(link_message(LinkMessage::kConnectionCounts, counts_));
}

void Cluster::tell_vhost_use() {
  const std::string news = meters_->take_news();
  if (news.empty()) return;
  std::lock_guard lock(mutex_);
  for (const NodeRecord& node : nodes_) {
    if (node.number != self() && is_connected(node.number) &&
        version_.has(node.number, link_version::kBudgets))
      send_metadata(node.number, link_message(LinkMessage::kVhostUse, news));
  }
}

void Cluster::share(StreamAddresses& addresses) {
  stream_addresses_ = &addresses;
  addresses.set_has_other_nodes(store_->nodes().size() > 1);
}

void Cluster::tell_stream_addresses() {
  std::lock_guard lock(mutex_);
  for (const NodeRecord& node : nodes_) {
    if (node.number != self() && is_connected(node.number)) tell_stream_addresses(node.number);
  }
}

void Cluster::tell_stream_addresses(NodeNumber node) {
  if (!version_.has(node, link_version::kStreams)) return;
  const std::string addresses = encode_addresses(stream_addresses_->own());
  send_metadata(node, link_message(LinkMessage::kStreamAddresses, addresses));
}

void Cluster::tell_all(const std::string& message) {
  for (const NodeRecord& node : nodes_) {
    if (node.number != self()) send_metadata(node.number, message);
  }
}

void Cluster::received(NodeNumber node, Lane lane, Payload message) {
  if (lane == Lane::kMessages) return take_from_messages(node, std::move(message));
  const std::string_view rest = message->substr(1);
  switch (kind_of(*message)) {
    case LinkMessage::kAlarm:
      return tell_shards(AlarmMail{std::string(rest), node});
    case LinkMessage::kStopping:
      return handover_->announce_stop(node);
    case LinkMessage::kOvertakingBatch:
      return hand_to_shard({node, message.part(rest), nullptr});
    case LinkMessage::kConnectionCounts:
      if (auto counts = decode_counts(rest)) limits_->set_elsewhere(node, std::move(*counts));
      return;
    case LinkMessage::kVhostUse:
      return meters_->hear(node, rest, std::chrono::steady_clock::now());
    case LinkMessage::kStreamAddresses:
      if (auto told = decode_addresses(rest)) stream_addresses_->set_other(node, std::move(*told));
      return;
    default:
      return metadata_->receive(node, std::string(*message));
  }
}

void Cluster::take_from_messages(NodeNumber from, Payload batch) {
  if (batch->size() < 2) return;
  SharedMessagesReader& shared = shared_messages_[static_cast<std::size_t>(from)];
  if (batch->starts_with(kSharedMessagesMark)) return shared.receive(*batch);
  const char to = (*batch)[1];
  if (to == kForListener && listener_)
    return listener_->received(from, std::string(batch->substr(2)));
  hand_to_shard({from, std::move(batch), shared.messages()});
}

// The second byte of a batch names the receiving shard.
void Cluster::hand_to_shard(PeerBatchMail mail) {
  if (mail.batch->size() < 2) return;
  const auto shard = static_cast<std::uint8_t>((*mail.batch)[1]);
  if (shard < shards_.size()) shards_[shard]->deliver_mail(std::move(mail));
}

// --- joining and leaving -------------------------------------------------------------------------

void Cluster::set_nodes(std::vector<NodeRecord> nodes) {
  if (auto kept = store_->keep(nodes); !kept) {
    log::error(log::Category::kStorage, "{}", kept.error().message);
  }
  mesh_->set_nodes(nodes);
  stream_addresses_->set_has_other_nodes(nodes.size() > 1);
  std::lock_guard lock(mutex_);
  nodes_ = std::move(nodes);
}

void Cluster::asked(std::string question, std::function<void(std::string)> answer) {
  const auto request = decode_join_request(question);
  if (!request) return;
  switch (request->kind) {
    case JoinRequest::Kind::kVerify:
      return answer(encode(verify(*request)));
    case JoinRequest::Kind::kJoin:
      return handle_join(*request, std::move(answer));
    case JoinRequest::Kind::kLeave:
      return handle_leave(*request, std::move(answer));
    case JoinRequest::Kind::kRestore:
      return answer(
          encode(JoinAnswer{.kind = JoinAnswer::Kind::kDone,
                            .backup = restored_backup_mark(DataDirectoryPaths(config_.data_dir))}));
    case JoinRequest::Kind::kAssess:
      if (!listener_ || verify(*request).kind != JoinAnswer::Kind::kDone)
        return answer(refusal("the node is not a member of this cluster"));
      return listener_->assess_loss_of(node_of(request->member), [answer](QueueLosses losses) {
        answer(encode(JoinAnswer{.kind = JoinAnswer::Kind::kDone, .losses = std::move(losses)}));
      });
  }
  answer(refusal("the request is not supported by this version"));
}

JoinAnswer Cluster::verify(const JoinRequest& request) {
  std::lock_guard lock(mutex_);
  const bool is_known =
      std::ranges::find(nodes_, request.member, &NodeRecord::member) != nodes_.end();
  return {.kind = is_known ? JoinAnswer::Kind::kDone : JoinAnswer::Kind::kRefused,
          .cluster = store_->identity().cluster,
          .has_leader = has_current_definitions()};
}

void Cluster::handle_join(const JoinRequest& request, std::function<void(std::string)> answer) {
  {
    std::lock_guard lock(mutex_);
    const auto known = std::ranges::find(nodes_, request.name, &NodeRecord::name);
    const bool runs =
        known != nodes_.end() && (known->number == self() || is_connected(known->number));
    if (runs) return answer(refusal("a node named " + request.name + " is already running"));
  }
  topology_->submit(AddNode{request.name, request.member},
                    [this, answer = std::move(answer)](const TopologyAnswer& added) {
                      if (added.refused || added.error) return answer(refusal(added));
                      JoinAnswer all{JoinAnswer::Kind::kDone};
                      all.cluster = store_->identity().cluster;
                      for (const auto& [number, node] : topology_->catalog().nodes())
                        all.nodes.push_back(*node);
                      answer(encode(all));
                    });
}

// A node that the cluster does not know counts as having left.
void Cluster::handle_leave(const JoinRequest& request, std::function<void(std::string)> answer) {
  topology_->submit(RemoveNode{request.name, request.member, request.losses},
                    [answer = std::move(answer)](const TopologyAnswer& removed) {
                      if (removed.error) return answer(refusal(removed));
                      answer(encode(JoinAnswer{JoinAnswer::Kind::kDone}));
                    });
}

}  // namespace coney
