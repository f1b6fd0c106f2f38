#include "broker/queue/replicated/local_replica.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {
namespace {

// Milliseconds. A replica that has to leave again and again must not keep the shard busy.
constexpr std::uint64_t kBetweenReplicas = 1000;

}  // namespace

LocalReplica::LocalReplica(Queue& proxy, QueueSettingsPtr settings, ReplicaPlacement place,
                           MakeReplicaQueue make, ReplicaQueue in_use)
    : proxy_(proxy),
      links_(*place.links),
      settings_(std::move(settings)),
      nodes_(std::move(place.nodes)),
      make_(std::move(make)),
      current_(std::move(in_use)),
      is_ready_(current_.queue != nullptr) {
  if (!is_ready_ && is_wanted()) this->make(place.bootstrap_count);
}

bool LocalReplica::is_wanted() const {
  const NodeNumber self = links_.self().node;
  return std::ranges::any_of(nodes_, [self](MemberId id) { return node_of(id) == self; });
}

std::optional<ReplicaReport> LocalReplica::report() const {
  if (!is_ready_ || until_resigned_ != 0) return std::nullopt;
  std::optional<ReplicaReport> own = replica() ? replica()->report() : ReplicaReport{};
  if (own) own->is_wanted = is_wanted();
  return own;
}

void LocalReplica::make(std::uint64_t bootstrap_count) {
  assert(!queue() && !former_.queue);
  current_ = make_(settings_, {&links_, nodes_, bootstrap_count});
}

void LocalReplica::bootstrap() {
  is_ready_ = true;
  if (queue()) queue()->bootstrap();
}

// A replica that was about to leave continues until its leader drops it; see change_nodes().
void LocalReplica::restore(std::vector<RecoveredLane>& lanes, std::optional<GroupStart> group) {
  is_ready_ = true;
  const auto is_empty = [](const RecoveredLane& lane) { return lane.queue.is_empty(); };
  if (!queue() && (group || !std::ranges::all_of(lanes, is_empty))) make(0);
  if (queue()) queue()->restore(lanes, std::move(group));
}

void LocalReplica::change_settings(QueueSettingsPtr settings) {
  settings_ = settings;
  if (queue()) queue()->change_settings(std::move(settings));
}

void LocalReplica::change_nodes(std::vector<MemberId> nodes, std::uint64_t bootstrap_count) {
  nodes_ = std::move(nodes);
  queue() ? current_.replica->set_nodes(nodes_, bootstrap_count) : join_if_wanted();
}

void LocalReplica::join_if_wanted() {
  if (queue() || proxy_.is_being_deleted() || until_resigned_ != 0 || !is_wanted()) return;
  QueueHost& host = proxy_.host();
  if (left_at_ && host.uptime() < *left_at_ + kBetweenReplicas) {
    return host.wake_queue_at_uptime(proxy_.id(), *left_at_ + kBetweenReplicas);
  }
  make(0);
  if (!is_ready_) return;
  std::vector<RecoveredLane> nothing;
  left_at_ ? queue()->restore(nothing, blank_group()) : queue()->bootstrap();
}

void LocalReplica::leave() {
  assert(replica() && until_resigned_ == 0);
  until_resigned_ = replica()->resign();
  former_ = std::exchange(current_, {});
  left_at_ = proxy_.host().uptime();
  proxy_.journal().abandon_requests(proxy_.id());
}

void LocalReplica::on_time() {
  join_if_wanted();
  if (replica()) queue()->on_time();
}

void LocalReplica::retire() {
  if (queue()) queue()->retire();
  if (std::exchange(until_resigned_, 0) != 0) former_.queue->retire();
}

// ---- the disk ----

void LocalReplica::visit_tenants(const std::function<void(DiskTenant&)>& visit) {
  if (queue()) queue()->disk().visit_tenants(visit);
}

void LocalReplica::logged(bool durable) {
  if (queue()) return queue()->disk().logged(durable);
  must_resign_again_ = until_resigned_ == 1 && !durable;
  if (must_resign_again_) return proxy_.journal().retry_soon();
  if (until_resigned_ == 0 || --until_resigned_ != 0) return;
  std::exchange(former_, {}).queue->retire();
  proxy_.journal().abandon_requests(proxy_.id());
  join_if_wanted();
}

void LocalReplica::chunk_written(QueueLevel level, ChunkNumber number,
                                 StorageResult<ChunkRef> place) {
  if (queue()) return queue()->disk().chunk_written(level, number, std::move(place));
  if (place) LiveChunk(*place).release_rest();
}

void LocalReplica::chunk_read(QueueLevel level, ChunkNumber number,
                              StorageResult<std::shared_ptr<const Chunk>> chunk) {
  if (queue()) queue()->disk().chunk_read(level, number, std::move(chunk));
}

void LocalReplica::retry_disk() {
  if (queue()) queue()->disk().retry_disk();
  if (std::exchange(must_resign_again_, false)) former_.replica->resign();
}

}  // namespace coney
