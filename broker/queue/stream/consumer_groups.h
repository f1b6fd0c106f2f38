#pragma once
// The groups of one stream's readers, each of which has a single active member. A member is told to
// begin only when all others have said that they have stopped. The members report their whole
// state, so a new leader continues from their subscriptions. Pure; used by the leader.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/link_credit.h"
#include "broker/model/arguments/stream_reading.h"
#include "broker/queue/interfaces/queue_client.h"
#include "persistence/groups/stream_tracking.h"

namespace coney {

class ConsumerGroups {
 public:
  // `tracking` outlives it, and has the turns that any leader has given.
  explicit ConsumerGroups(const StreamTracking& tracking) : tracking_(&tracking) {}

  // Later notices get higher numbers than those of all earlier leaders.
  void enter_term(std::uint64_t term) { last_turn_ = std::max(last_turn_, term << 18); }
  // The reader believes that it has the turn, but another may have had it while the reader was out
  // of reach. It must not join, because it would go on from its own place.
  bool may_be_replaced(const StreamReader& reader, const LinkGrant& state) const;
  // REQUIRES: the reader has a group, and the key is no member.
  void join(const ConsumerKey& key, const StreamReader& reader, const LinkGrant& state);
  // These two ignore a key that is no member.
  void leave(const ConsumerKey& key);
  void report(const ConsumerKey& key, const LinkGrant& state);
  // The group stops waiting for members that hand over. Returns the number of its members.
  std::size_t activate(const std::string& name);

  bool has_changes() const { return !changed_.empty(); }
  // Returns what the members are to be told after the changes.
  std::vector<LinkNoticeMail> decide();
  // What a replicated stream has to commit before it sends this notice from decide(). The name
  // lives as long as the member.
  std::optional<TrackOperation> track_of(const LinkNoticeMail& mail) const;
  // Returns false if the notice's member has left since decide(), even if it has joined again.
  bool awaits(const LinkNoticeMail& mail) const;
  std::vector<GroupMember> members() const;

 private:
  struct Member {
    ConsumerKey key;
    StreamReader reader;
    std::uint64_t joined_after = 0;  // The last notice of any group before it joined.
    std::uint64_t turn = 0;          // The last notice that any leader is known to have sent it.
    bool is_told = false;            // This leader has sent that notice.
    bool holds = false;
    bool is_stopping = false;
    bool is_silent = false;
  };
  using Group = std::vector<Member>;  // In the order of joining.

  Member* find(const ConsumerKey& key);
  static Member& choose(Group& group);
  void decide(Group& group, std::vector<LinkNoticeMail>& notices);
  LinkNoticeMail tell(Member& member, LinkNotice::Kind kind);

  const StreamTracking* tracking_;
  std::map<std::string, Group> groups_;
  std::map<ConsumerKey, std::string> names_;
  std::set<std::string> changed_;
  std::uint64_t last_turn_ = 0;
};

}  // namespace coney
