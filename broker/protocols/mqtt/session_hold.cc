#include "broker/protocols/mqtt/session_hold.h"

#include <utility>

#include "broker/client/submit.h"
#include "broker/protocols/mqtt/mqtt_session.h"
#include "broker/protocols/mqtt/state/mqtt_service.h"
#include "broker/protocols/mqtt/state/queue_names.h"
#include "broker/protocols/mqtt/state/session_store.h"

namespace coney {
namespace {

std::atomic<std::uint32_t> claims_of_process{0};

void await_page(Shard& shard, const std::shared_ptr<std::atomic<bool>>& is_taken,
                const std::function<void()>& then, int looks = 100) {
  if (!is_taken || *is_taken || looks == 0 || shard.is_ending()) return then();
  shard.run_after(std::chrono::milliseconds(10),
                  [=, &shard] { await_page(shard, is_taken, then, looks - 1); });
}

}  // namespace

void SessionHold::claim(SessionRecord wanted, bool clean_start,
                        const std::function<void(bool)>& then) {
  stalls_ = session_.service().stalls(session_.scope().shard().now());
  Shard& shard = session_.scope().shard();
  // The clocks are read before the age, so that a pause cannot make the CONNECT look younger.
  const Shard::Clock::time_point made_at = Shard::Clock::now();
  const std::uint64_t wall_time = shard.wall_time();
  const auto delay = session_.connection().age_of_connect().count();
  const std::uint64_t came_at = wall_time - static_cast<std::uint64_t>(delay);
  nonce_ = nonce_of_claim(came_at, wanted.node, ++claims_of_process);
  const auto claim = std::make_shared<SessionClaim>(
      SessionClaim{session_.client_id(), nonce_, clean_start, std::move(wanted)});
  claim->made_at = made_at;
  claim->came_at = came_at;
  claim->age = static_cast<std::uint64_t>(delay);
  const bool has_paused = shard.connections().recent_pause().count() != 0;
  claim->follows_pause = has_paused && shard.is_in_cluster() &&
                         !session_.connection().is_fresh(shard.connections().since_pause());
  claim->is_abandoned = (has_paused || delay != 0 || shard.is_in_cluster()) &&
                        session_.connection().claimant() == Claimant::kHasLeft;
  claim->look_at_client = session_.later<std::function<void(Claimant)>>(
      [this](const auto& answer) { answer(session_.connection().claimant()); });
  send_claim(claim, then);
}

// The queue of a shared subscription goes with its last session. Only the store knows the filters.
void SessionHold::claim_with_shares(const ClaimPtr& claim, const std::vector<std::string>& filters,
                                    const std::function<void(bool)>& then) {
  session_.scope().authorise([this, claim, filters, then] {
    for (const std::string& filter : filters) {
      if (!session_.scope().passes(
              session_.check_takeover(shared_queue_name(filter), claim->clean_start)))
        return;
    }
    claim->permitted_shares.insert(filters.begin(), filters.end());
    send_claim(claim, then);
  });
}

void SessionHold::send_claim(const ClaimPtr& claim, const std::function<void(bool)>& then) {
  const auto answered = [this, claim, then](std::optional<SessionGrant> grant) {
    if (!grant) {
      return session_.connection().disconnect(
          mqtt::Reason::kServerUnavailable,
          "the session could not be stored; a newer connection may have it, the cluster may lack a "
          "majority, or the disk may be full");
    }
    if (!grant->unpermitted_shares.empty())
      return claim_with_shares(claim, grant->unpermitted_shares, then);
    is_granted_ = true;
    record_ = std::move(grant->record);
    session_.connection().note_claim(claim->made_at - std::chrono::milliseconds(claim->age),
                                     grant->earlier_will_topic);
    is_retained_store_full_ = grant->is_retained_store_full;
    then(grant->is_present);
  };
  session_.service().with_sessions(
      session_.scope().vhost_name(),
      [claim = *claim, answer = session_.await<std::optional<SessionGrant>>(answered)](
          SessionStore& store) { store.claim(claim, answer); });
}

bool SessionHold::is_verified() {
  const std::uint32_t stalls = session_.service().stalls(session_.scope().shard().now());
  if (stalls <= stalls_) return true;
  stalls_ = stalls;
  const auto answered = [this](bool holds) {
    if (holds) return;
    session_.connection().disconnect(mqtt::Reason::kSessionTakenOver,
                                     "the node has stood still, and has lost the MQTT session");
  };
  session_.service().with_sessions(session_.scope().vhost_name(),
                                   [nonce = nonce_, answer = session_.await<bool>(answered)](
                                       SessionStore& store) { store.verify(nonce, answer); });
  return false;
}

// The successor may be on another node, whose commands could overtake those of this connection.
void SessionHold::release(std::vector<MessageRef> unrouted,
                          const std::shared_ptr<std::atomic<bool>>& is_page_taken) {
  if (nonce_ == 0) return;
  auto task = [nonce = std::exchange(nonce_, 0),
               last = is_granted_ ? std::optional(record_) : std::nullopt,
               unrouted = std::move(unrouted), is_page_taken](SessionStore& store) mutable {
    if (last && is_page_taken && *is_page_taken && !last->due_retained.empty())
      last->due_retained.erase(last->due_retained.begin());
    store.release(nonce, last, unrouted);
  };
  ClientScope& scope = session_.scope();
  await_page(
      scope.shard(), is_page_taken,
      [&shard = scope.shard(), &service = session_.service(), has_commands = scope.has_commands(),
       vhost = scope.vhost_name(), task = std::move(task)] {
        if (!has_commands) return service.with_sessions(vhost, task);
        submit(
            shard, PermittedCommand::catching_up(),
            [&service, vhost, task](const TopologyAnswer&) { service.with_sessions(vhost, task); });
      });
}

void SessionHold::with_retained(std::function<void(RetainedStore&)> task) {
  session_.service().with_sessions(session_.scope().vhost_name(),
                                   [nonce = nonce_, task = std::move(task)](SessionStore& store) {
                                     if (RetainedStore* retained = store.retained_for(nonce))
                                       task(*retained);
                                   });
}

void SessionHold::save(std::function<void()> then) {
  constexpr std::size_t kMostUnsaved = 3 * std::size_t{UINT16_MAX};
  if (unsaved_.size() == kMostUnsaved)
    session_.disconnect_later(mqtt::Reason::kQuotaExceeded, "too many packets await an answer");
  unsaved_.push_back(std::move(then));
  session_.flush_later();
}

void SessionHold::flush() {
  if (unsaved_.empty() || std::exchange(is_saving_, true)) return;
  const auto saved = [this,
                      waiting = std::make_shared<decltype(unsaved_)>(std::exchange(unsaved_, {}))] {
    is_saving_ = false;
    for (const auto& then : *waiting) then();
    if (!unsaved_.empty()) session_.flush_later();
  };
  session_.service().with_sessions(
      session_.scope().vhost_name(),
      [nonce = nonce_, record = record_, then = session_.later<>(saved)](SessionStore& store) {
        store.save(nonce, record, then);
      });
}

}  // namespace coney
