#pragma once
// The sessions of one vhost. The key in its log is the client id, and the value a SessionRecord.
// Used on the shard of the MqttService.
//
// A connection holds a client id from its claim until its release. Each claim has a higher epoch
// than all that it has seen, and the connection's later records have the same version. So the
// newest connection wins on every node, and the late writes of an older one change nothing. A node
// closes its connection when it reads that another version has won.
//
// This class handles the claims, and ClaimRaces those that two nodes write at once. SessionEndings
// does what follows the end of a connection.

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/state/claim_races.h"
#include "broker/protocols/mqtt/state/open_tokens.h"
#include "broker/protocols/mqtt/state/repetitions.h"
#include "broker/protocols/mqtt/state/retained_store.h"
#include "broker/protocols/mqtt/state/session_endings.h"
#include "broker/protocols/mqtt/state/session_queues.h"
#include "broker/protocols/mqtt/state/session_table.h"
#include "broker/protocols/mqtt/state/wills.h"

namespace coney {

// What has become of a client that has sent CONNECT. The end of TLS or a WebSocket counts as input.
enum class Claimant : std::uint8_t { kWaits, kHasLeft, kHasLeftInput };

struct SessionClaim {
  std::string client_id;
  std::uint64_t nonce = 0;  // See nonce_of_claim().
  bool clean_start = false;
  SessionRecord wanted;  // The connection, the expiry and the will.
  // The client may take over the shared subscriptions with these filters.
  std::set<std::string> permitted_shares{};
  // The CONNECT may have waited in its socket while the client has gone on elsewhere.
  bool follows_pause = false;
  bool is_abandoned = false;  // The client has left without a further packet.
  Shard::Clock::time_point made_at = Shard::Clock::now();
  std::uint64_t came_at = 0;  // The wall time at which the CONNECT has reached this machine.
  std::uint64_t age = 0;      // The milliseconds from then until `made_at`.
  // Looks at the socket again. It answers on any thread, and not at all if the connection is
  // closing.
  std::function<void(std::function<void(Claimant)>)> look_at_client{};
};
struct SessionGrant {
  bool is_present = false;
  SessionRecord record;
  std::shared_ptr<const std::atomic<bool>> is_retained_store_full{};
  // If there are any, nothing has happened yet. The claim may be repeated with these permitted.
  std::vector<std::string> unpermitted_shares{};
  std::string earlier_will_topic{};  // The claim may have caused a will with this topic.
};

class SessionStore {
 public:
  SessionStore(Shard& shard, const std::string& vhost, std::shared_ptr<RetainedStore> retained);

  // Ends the previous connection, publishes its will, and deletes the queues of a session that does
  // not go on. `then` gets nullopt if that has not succeeded within nine seconds, or if another
  // claim has been stored while this one was held up. A claim that is displaced before its grant
  // gets no answer, and its connection is closed. release() has to follow in each case, and may
  // come before the answer.
  void claim(SessionClaim claim, std::function<void(std::optional<SessionGrant>)> then);
  // `then` is called when the record is stored, and never if the claim has been lost.
  void save(std::uint64_t nonce, const SessionRecord& record, std::function<void()> then);
  // Tells whether the claim still holds. It does not if that cannot be learnt within nine seconds.
  void verify(std::uint64_t nonce, const std::function<void(bool)>& then);
  // Without a record, the connection has never been accepted, and has no will. `unrouted` are
  // its last messages, which still wait for the RetainedStore. They are routed before the will.
  void release(std::uint64_t nonce, std::optional<SessionRecord> last,
               std::vector<MessageRef> unrouted);
  // Returns null if this store has not got that claim. A connection's requests name their vhost, so
  // its last ones may reach the store of a new vhost with the same name.
  RetainedStore* retained_for(std::uint64_t nonce) const {
    return table_.holders.contains(nonce) ? retained_.get() : nullptr;
  }

  // See OpenTokens. Without a majority, no token is spare.
  void find_spare(std::vector<std::uint64_t> tokens, std::function<void(SpareTokens)> then);
  // See MqttService.
  void list(std::function<void(std::optional<std::vector<SessionSummary>>)> then);
  // Is called every QueueHost::kTickInterval.
  void tick();
  // Of the records, as far as this node has read them.
  std::uint64_t count() const { return table_.log->index().count() - repetitions_.count(); }
  RetainedStore& retained() const { return *retained_; }
  bool has_lost_vhost() const { return table_.log->has_lost_vhost(); }

 private:
  struct Claiming;
  using ClaimPtr = std::shared_ptr<Claiming>;

  void on_change(std::string_view key, const KeyedIndex::Entry* before,
                 const KeyedIndex::Entry* now);
  void end_hold(std::uint64_t nonce, std::optional<SessionRecord> last);

  // ---- claims ----
  void verify_until(std::uint64_t nonce, std::uint64_t uptime,
                    const std::function<void(bool)>& then);
  void try_claim(const ClaimPtr& claiming);
  void decide(const ClaimPtr& claiming, std::uint64_t read_at);
  void look_at_client(const ClaimPtr& claiming, std::uint64_t read_at);
  void learn_queues(const ClaimPtr& claiming);
  void note_holder(Claiming& claiming) const;
  std::uint64_t first_epoch_of_last(std::uint64_t seconds) const;
  bool is_newer(const KeyedIndex::Entry& entry, const Claiming& claiming) const;
  bool is_overtaken(const Claiming& claiming) const;
  bool came_before(const KeyedIndex::Entry& entry, std::uint64_t uptime) const;
  bool awaits_predecessor(Claiming& claiming, const std::optional<SessionRecord>& old);
  bool needs_fence(const Claiming& claiming, const std::optional<SessionRecord>& old) const;
  void fence_predecessor(const ClaimPtr& claiming);
  bool goes_on(const SessionClaim& claim, const std::optional<SessionRecord>& old) const;
  void clear_the_way(const ClaimPtr& claiming, const std::optional<SessionRecord>& old,
                     KeyVersion old_version);
  bool is_wanted(const Claiming& claiming) const;
  void delete_old_queues(const ClaimPtr& claiming, const std::vector<QueueDeletion>& deletions);
  void store_claim(const ClaimPtr& claiming);
  void finish_claim(const ClaimPtr& claiming);
  void take_over_from_rivals(const ClaimPtr& claiming);
  void decide_again(const ClaimPtr& claiming, const std::optional<ClaimRaces::Rival>& rival);

  Shard& shard_;
  const std::shared_ptr<RetainedStore> retained_;
  SessionTable table_;
  ClaimRaces races_{table_};
  Wills wills_{table_, *retained_};
  SessionEndings endings_{table_, wills_};
  OpenTokens tokens_;
  Repetitions repetitions_{table_, tokens_};
  // KeyedIndex::next_epoch() in the last seconds that this node has run, the oldest first.
  std::array<std::uint64_t, 64> earlier_epochs_{};
  unsigned ticks_ = 0;
};

}  // namespace coney
