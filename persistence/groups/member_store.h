#pragma once
// What a node remembers of its cluster: who it is there, and its part in the group that agrees on
// the definitions. One SQLite file; what write() has answered for survives a loss of power. One
// thread at a time.

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "persistence/definitions/records.h"
#include "persistence/groups/group_recovery.h"
#include "persistence/log/log_format.h"
#include "persistence/storage_error.h"
#include "persistence/stored_ids.h"

namespace coney {

struct NodeIdentity {
  MemberId member{};          // drawn by lot; in a cluster with the node's number in the last byte
  std::uint64_t cluster = 0;  // drawn by who founded it; 0: it is in none yet
  // Grows with each start, also when the node has lost its disk in between, or has the number of
  // one that was there before: the others know by it what is old.
  std::uint64_t run = 0;
  // What earlier files of the log say of groups was said by another member.
  LogFileNumber since{};
};

// A moment in the life of a node's disk: a run, and a count that grows during that run.
struct DiskMark {
  std::uint64_t run = 0;
  std::uint64_t count = 0;
  bool operator==(const DiskMark&) const = default;
};

class MemberStore {
 public:
  // Opens or creates the file and begins a run. Errors as DefinitionStore::open().
  static StorageResult<std::unique_ptr<MemberStore>> open(const std::filesystem::path& path);
  ~MemberStore();

  const NodeIdentity& identity() const { return identity_; }
  // `nodes`: all of them, as who let it in has said; none: it founds the cluster.
  StorageResult<void> join(std::uint64_t cluster, MemberId member, std::vector<NodeRecord> nodes);
  // What the member has promised may be lost: the node is in no cluster until it joins again, as
  // another member. nodes() still are those of its cluster.
  StorageResult<void> resign(LogFileNumber since);
  // The nodes of the cluster when it heard of them last.
  const std::vector<NodeRecord>& nodes() const { return nodes_; }
  StorageResult<void> keep(std::vector<NodeRecord> nodes);
  // Members of other nodes that this one was made to go on without: for ever, as nobody is ever
  // given their ids again.
  const std::vector<MemberId>& lost() const { return lost_; }
  StorageResult<void> lose(std::span<const MemberId> members);

  // The latest mark of this disk. Other nodes may be told of it, because it is synced.
  DiskMark own_mark() const { return {identity_.run, own_marks_.at(identity_.run)}; }
  // Whether this disk has gone through that moment. If not, it was put back from a copy.
  bool has_passed(const DiskMark& mark) const;
  // The latest mark that another member has told; its run is 0 if it has told none.
  DiskMark mark_of(MemberId member) const;
  // The mark is written with the next advance_mark().
  void note_mark(MemberId member, const DiskMark& mark);
  StorageResult<void> advance_mark();

  // What all nodes of the cluster understand (cluster_version.h); 0 if that was never known.
  std::uint64_t cluster_version() const { return cluster_version_; }
  StorageResult<void> set_cluster_version(std::uint64_t version);

  // nullopt: it has never had a part.
  StorageResult<std::optional<GroupStart>> load();
  // On disk when it returns. `anew`: in place of all that was written before.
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
  std::map<std::uint64_t, std::uint64_t> own_marks_;  // The last count of each recent run.
  std::map<MemberId, DiskMark> other_marks_;
  std::uint64_t cluster_version_ = 0;
};

// One that nobody has. `number`: 0 until the cluster has given one.
MemberId draw_member(NodeNumber number = {});

}  // namespace coney
