#pragma once
// A connection's hold on its client id, with its copy of the session's record. See
// state/session_store.h. Lives in its MqttSession, and is used only on that shard.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "broker/client/random_number.h"
#include "broker/model/message/message.h"
#include "broker/protocols/mqtt/state/session_record.h"

namespace coney {

class MqttSession;
class RetainedStore;
struct SessionClaim;

class SessionHold {
 public:
  explicit SessionHold(MqttSession& session) : session_(session) {}

  // `then` learns whether a session goes on. If the claim fails, the client is refused instead.
  void claim(SessionRecord wanted, bool clean_start,
             const std::function<void(bool is_present)>& then);
  // Passes the record on for the last time, with the messages that the connection has not routed
  // yet. That waits until the connection's commands have ended. Does nothing without a claim.
  // It also waits a moment for `is_page_taken`; see RetainedFeed::page_under_way().
  void release(std::vector<MessageRef> unrouted,
               const std::shared_ptr<std::atomic<bool>>& is_page_taken = {});

  // While this node stood still, the client may have gone on elsewhere, and its old messages would
  // overwrite newer ones. Returns false, and stops the parsing, until the claim is verified.
  bool is_verified();

  // Runs `task` on the vhost's shard, in order with the other requests of this connection. It does
  // not run if the vhost has been deleted, which closes the connection.
  void with_retained(std::function<void(RetainedStore&)> task);
  // See RetainedStore::is_full().
  bool is_retained_store_full() const {
    return is_retained_store_full_ && *is_retained_store_full_;
  }

  SessionRecord& record() { return record_; }
  // The session outlives the connection.
  bool lasts() const { return record_.expiry != 0; }
  // Calls `then` when the record is stored as it is now, or as it is later. Calls stay in order.
  void save(std::function<void()> then);
  // The same if the session lasts. Otherwise `then` is called at once.
  void save_if_lasting(std::function<void()> then) { lasts() ? save(std::move(then)) : then(); }
  // Begins a write for all calls of save() so far, unless one is under way.
  void flush();

 private:
  using ClaimPtr = std::shared_ptr<SessionClaim>;

  void send_claim(const ClaimPtr& claim, const std::function<void(bool)>& then);
  void claim_with_shares(const ClaimPtr& claim, const std::vector<std::string>& filters,
                         const std::function<void(bool)>& then);

  MqttSession& session_;
  SessionRecord record_;
  std::shared_ptr<const std::atomic<bool>> is_retained_store_full_;
  std::uint64_t nonce_ = 0;   // 0: there is no claim.
  std::uint32_t stalls_ = 0;  // MqttService::stalls() when the claim was last known to hold.
  bool is_granted_ = false;
  bool is_saving_ = false;
  std::vector<std::function<void()>> unsaved_;
};

}  // namespace coney
