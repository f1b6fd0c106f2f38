#pragma once
// The credit of a consumer whose protocol limits deliveries by their number, as a link of AMQP 1.0
// does. The consumer's channel, its proxy and its queue each have a LinkCredit. Grants carry the
// channel's whole state, and all numbers count from the subscription. So a grant may be repeated,
// or be replaced by a later one, and a new leader can continue from the proxy's copy. Pure.

#include <algorithm>
#include <cassert>
#include <cstdint>

namespace coney {

// From the channel to the queue.
struct LinkGrant {
  std::uint64_t limit = 0;  // The queue delivers until it has sent this many messages.
  // The number of the channel's unanswered question for the available messages, or 0.
  std::uint64_t question = 0;
  bool drain = false;  // The answer waits for the deliveries, and voids the rest of the credit.
  // After a consumer timeout, the consumer gets nothing and is not the single active consumer.
  bool is_suspended = false;
  // Of a member of a stream's group: it may be reading, as of the last notice that it has heard.
  bool holds_turn = false;
  std::uint64_t turn = 0;  // LinkNotice::question of that notice.

  friend bool operator==(const LinkGrant&, const LinkGrant&) = default;
};

// From the queue to the channel, in order with the deliveries.
struct LinkNotice {
  enum class Kind : std::uint8_t {
    kAvailable,  // The answer to `question`.
    kActive,     // The consumer is the single active consumer.
    kWaiting,    // It is not.
    kMoved,      // Another queue serves the consumer now, and may have missed grants.
  };
  Kind kind{};
  std::uint64_t question = 0;  // For a member of a stream's group, the number of the notice.
  std::uint64_t available = 0;

  friend bool operator==(const LinkNotice&, const LinkNotice&) = default;
};

struct LinkCredit {
  std::uint64_t sent = 0;
  std::uint64_t answered = 0;  // The number of the last question that has been answered.
  LinkGrant grant{};

  std::uint64_t left() const {
    return grant.is_suspended ? 0 : grant.limit - std::min(grant.limit, sent);
  }
  bool is_asked() const { return grant.question != 0; }

  // Returns whether the grant brings a new question. A grant that has crossed the answer to its
  // drain must not bring the voided credit back.
  bool take(const LinkGrant& next) {
    const bool has_crossed = next.question != 0 && next.question <= answered;
    if (has_crossed) {
      grant = {.limit = next.drain ? grant.limit : next.limit, .is_suspended = next.is_suspended};
      return false;
    }
    const bool is_new = next.question != 0 && next.question != grant.question;
    grant = next;
    return is_new;
  }
  // Ends the question, and returns the answer. REQUIRES: is_asked()
  LinkNotice answer(std::uint64_t available) {
    assert(is_asked());
    answered = grant.question;
    grant = {.limit = grant.drain ? sent : grant.limit, .is_suspended = grant.is_suspended};
    return {LinkNotice::Kind::kAvailable, answered, available};
  }
  // Takes an answer that the queue has given. Returns false if that question is not open.
  bool take(const LinkNotice& given) {
    if (!is_asked() || given.question != grant.question) return false;
    answer(given.available);
    return true;
  }

  friend bool operator==(const LinkCredit&, const LinkCredit&) = default;
};

}  // namespace coney
