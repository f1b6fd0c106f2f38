#pragma once
// Stores a node's identity in its cluster, and its log of the metadata group, in one SQLite file. A
// successful write() survives a power loss. One thread at a time.

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "persistence/definitions/records.h"
#include "persistence/groups/group_recovery.h"
#include "persistence/storage_error.h"
#include "persistence/stored_ids.h"

namespace coney {

struct NodeIdentity {
  MemberId member{};          // Random. In a cluster, the lowest byte is the node's number.
  std::uint64_t cluster = 0;  // Chosen at random at bootstrap; 0 if the node is in no cluster yet.
  // The incarnation number. It grows with each start, so the other nodes can use it to recognise
  // stale data. After the loss of a disk, it grows only if the clocks have been right.
  std::uint64_t incarnation = 0;
  // Group records in earlier log files were written under another member id.
  LogFileNumber since{};
};

// A moment in the life of a node's disk: an incarnation, and a count that grows during it.
struct DiskMark {
  std::uint64_t incarnation = 0;
  std::uint64_t count = 0;
  bool operator==(const DiskMark&) const = default;
};

class MemberStore {
 public:
  // Opens or creates the file and begins an incarnation. Fails as DefinitionStore::open() does.
  static StorageResult<std::unique_ptr<MemberStore>> open(const std::filesystem::path& path);
  ~MemberStore();
  // Returns fixed_name() without changing the file, which a running broker may be using.
  static StorageResult<std::string> read_fixed_name(const std::filesystem::path& path);

  const NodeIdentity& identity() const { return identity_; }
  // `nodes` are all nodes of the cluster, from the answer to the join request. The list is empty if
  // this node bootstraps the cluster.
  StorageResult<void> join(std::uint64_t cluster, MemberId member, std::vector<NodeRecord> nodes);
  // Gives up the member id, because the node may have forgotten its Raft promises. The node is in
  // no cluster until it rejoins under a new id. nodes() still returns the nodes of its cluster.
  StorageResult<void> resign(LogFileNumber since);
  // The last known nodes of the cluster.
  const std::vector<NodeRecord>& nodes() const { return nodes_; }
  StorageResult<void> keep(std::vector<NodeRecord> nodes);
  // The name by which other nodes reach this node. It is empty for a lone node, which may be
  // renamed.
  std::string fixed_name() const;
  // The member ids that an operator has declared lost (broker/cluster/recovering.h). They are kept
  // forever, because ids are never reused.
  const std::vector<MemberId>& lost() const { return lost_; }
  StorageResult<void> lose(std::span<const MemberId> members);

  // The latest mark of this disk. Other nodes may be told of it, because it is synced.
  DiskMark own_mark() const {
    return {identity_.incarnation, own_marks_.at(identity_.incarnation)};
  }
  // Whether this disk has passed the mark. If not, the disk was restored from a backup.
  bool has_passed(const DiskMark& mark) const;
  // The latest mark that another member has sent. Its `incarnation` is 0 if the member has sent
  // none.
  DiskMark mark_of(MemberId member) const;
  // The mark is written with the next advance_mark().
  void note_mark(MemberId member, const DiskMark& mark);
  StorageResult<void> advance_mark();

  // The cluster version (cluster_version.h); 0 if it was never known.
  std::uint64_t cluster_version() const { return cluster_version_; }
  StorageResult<void> set_cluster_version(std::uint64_t version);

  // Returns nullopt if there are no records.
  StorageResult<std::optional<GroupStart>> load();
  // Returns after the records are synced. With `anew`, they replace all earlier records.
  StorageResult<void> write(std::span<const GroupRecord> records, bool anew);

 private:
  class Session;
  explicit MemberStore(std::unique_ptr<Session> session);
  StorageResult<void> write_node();
  void read_marks();

  std::unique_ptr<Session> session_;
  NodeIdentity identity_;
  std::vector<NodeRecord> nodes_;
  std::vector<MemberId> lost_;
  std::map<std::uint64_t, std::uint64_t> own_marks_;  // The last count of each recent incarnation.
  std::map<MemberId, DiskMark> other_marks_;
  std::uint64_t cluster_version_ = 0;
};

// Returns a new random member id. `number` is 0 until the cluster has assigned a node number.
MemberId draw_member(NodeNumber number = {});

}  // namespace coney
