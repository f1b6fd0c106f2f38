#pragma once
// A queue's limits on the number and the bytes of its ready messages, what happens beyond them, and
// the other messages that count when a publish is judged. Pure.

#include <cstdint>

#include "broker/model/arguments/queue_settings.h"

namespace coney {

class LengthLimit {
 public:
  struct Amount {
    std::uint64_t count = 0;
    std::uint64_t bytes = 0;  // of the bodies
  };

  explicit LengthLimit(bool quorum) : quorum_(quorum) {}

  // The settings must live until the next call. REQUIRES: it precedes all other calls.
  void take_settings(const QueueSettings& settings) {
    settings_ = &settings;
    is_set_ = settings.max_length || settings.max_length_bytes;
  }
  bool is_set() const { return is_set_; }
  bool refuses_publishes() const { return is_set_ && settings_->overflow != Overflow::kDropHead; }
  bool drops_head() const {
    return is_set_ && (settings_->overflow == Overflow::kDropHead ||
                       (quorum_ && settings_->overflow == Overflow::kRejectPublishDlx));
  }

  // See the methods of QueueCore that have these names.
  void set_under_way(Amount messages) { under_way_ = messages; }
  void set_pending_letters(Amount letters) { pending_letters_ = letters; }
  const Amount& under_way() const { return under_way_; }

  bool is_exceeded_by(std::uint64_t count, std::uint64_t bytes) const {
    constexpr std::uint64_t kBytesBesideBody = 256;
    const auto& length = settings_->max_length;
    const auto& most_bytes = settings_->max_length_bytes;
    return (length && count > static_cast<std::uint64_t>(*length) &&
            bytes + kBytesBesideBody * count > settings_->burst_bytes) ||
           (most_bytes && bytes > static_cast<std::uint64_t>(*most_bytes));
  }
  // Whether a queue that has these messages must refuse a body of this size.
  bool is_full_for(Amount queued, std::uint64_t body_bytes) const {
    if (!quorum_) return is_exceeded_by(queued.count + 1, queued.bytes + body_bytes);
    // Quorum queues notice only afterwards that there is too much.
    return settings_->overflow == Overflow::kRejectPublish &&
           is_exceeded_by(queued.count + pending_letters_.count,
                          queued.bytes + pending_letters_.bytes);
  }

 private:
  const QueueSettings* settings_ = nullptr;
  Amount under_way_, pending_letters_;
  const bool quorum_;
  bool is_set_ = false;
};

}  // namespace coney
