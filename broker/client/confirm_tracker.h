#pragma once
// Publisher confirms of one channel (RabbitMQ's confirm.select): which sequence numbers are
// settled, and which basic.ack and basic.nack that makes. Pure. A message that went to several
// queues is settled when all of them have answered; acks of a contiguous beginning go out as one
// with `multiple`, what is settled out of order singly.

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/core/sparse_window.h"

namespace coney {

class ConfirmTracker {
 public:
  // The next publishes; `answers` are to come for each, 0: they are settled already. Returns the
  // first.
  PublishSequence publish(std::uint32_t answers, std::uint32_t count = 1) {
    const PublishSequence first = last_ + 1;
    last_ += count;
    if (answers != 0)
      return open_.append(count, [answers](std::size_t) { return Open{answers, true}; }) + 1;
    accepted_ += count;
    open_.skip_to(last_);
    if (open_.empty() && nacks_ == 0) {
      contiguous_ = newest_ = last_;
    } else {
      for (PublishSequence each = first; each <= last_; ++each) single_.push_back({each, true});
    }
    return first;
  }
  PublishSequence last() const { return last_; }
  // Were all answers to it there? REQUIRES: it was published.
  bool is_settled(PublishSequence sequence) {
    assert(sequence != 0 && sequence <= last_);
    return !open_.find(sequence - 1);
  }

  // One of the answers to `sequence`.
  void settle(PublishSequence sequence, bool accepted) {
    Open* open = open_.find(sequence - 1);
    if (!open) return;
    open->accepted = open->accepted && accepted;
    if (--open->answers != 0) return;
    const bool all_accepted = open->accepted;
    accepted_ += all_accepted ? 1 : 0;
    open_.erase(sequence - 1);
    if (!all_accepted) ++nacks_;
    if (nacks_ == 0) {
      contiguous_ = open_.next(contiguous_);  // all in front of the first open one are settled
      if (contiguous_ >= sequence) return void(newest_ = sequence);
    }
    single_.push_back({sequence, all_accepted});
  }

  // The same for all in [first, end). Mostly they are the oldest, and it is their last answer.
  void settle(PublishSequence first, PublishSequence end, bool accepted) {
    if (accepted && nacks_ == 0 && first == contiguous_ + 1) {
      const PublishSequence done = open_.erase_while(contiguous_, end - 1, [](const Open& open) {
        return open.answers == 1 && open.accepted;
      });
      accepted_ += done - contiguous_;
      if (done != contiguous_) newest_ = done;
      contiguous_ = open_.next(done);
      first = done + 1;
    }
    for (; first < end; ++first) settle(first, accepted);
  }

  // Gives its memory back if all publishes are settled.
  void shrink() { open_.shrink(); }

  bool pending() const { return contiguous_ != told_ || !single_.empty(); }
  // Of all that were published.
  std::uint64_t accepted() const { return accepted_; }
  std::size_t open_count() const { return open_.size(); }
  bool all_settled() const { return open_.empty(); }

  // Calls ack(sequence, multiple) and nack(sequence, multiple) for what is settled since.
  template <typename Ack, typename Nack>
  void flush(Ack&& ack, Nack&& nack) {
    if (contiguous_ > told_) {
      for (const Single& single : single_) {
        if (single.sequence <= contiguous_) newest_ = std::max(newest_, single.sequence);
      }
      assert(newest_ > told_);
      ack(newest_, newest_ - told_ > 1);
      told_ = contiguous_;
    }
    std::sort(single_.begin(), single_.end(),
              [](const Single& a, const Single& b) { return a.sequence < b.sequence; });
    for (const Single& single : single_) {
      if (single.sequence <= told_) continue;
      if (single.accepted) {
        ack(single.sequence, false);
      } else {
        nack(single.sequence, false);
      }
    }
    single_.clear();
    if (nacks_ != 0 && open_.empty()) {  // all told: a contiguous beginning may start again
      nacks_ = 0;
      contiguous_ = told_ = last_;
    }
  }

 private:
  struct Open {
    std::uint32_t answers = 0;
    bool accepted = true;
    bool present() const { return answers != 0; }
  };
  struct Single {
    PublishSequence sequence;
    bool accepted;
  };

  SparseWindow<Open, 128> open_;  // position: sequence - 1
  std::vector<Single> single_;    // settled out of order, to be told
  PublishSequence last_ = 0;
  PublishSequence contiguous_ = 0;  // all up to here are settled and accepted
  // The last of these that was not told singly. An ack has to name it, because some clients ignore
  // an ack whose own tag is confirmed already, together with all that it covers.
  PublishSequence newest_ = 0;
  PublishSequence told_ = 0;
  std::uint64_t accepted_ = 0;
  std::uint64_t nacks_ = 0;  // since then nothing is told with `multiple`
};

}  // namespace coney
