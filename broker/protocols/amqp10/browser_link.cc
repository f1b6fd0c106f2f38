#include "broker/protocols/amqp10/browser_link.h"

#include "broker/model/arguments/resource_text.h"
#include "broker/protocols/amqp10/amqp10_session.h"

namespace coney {

LinkState BrowserLink::describe() const {
  LinkState state = AttachedLink::describe();
  state.filters = source_.filters;
  return state;
}

template <typename Task>
auto BrowserLink::while_attached(Task task) {
  shard_pin_ = session_.shard_pin();
  return [this, self = std::weak_ptr(self_), task](auto... answer) {
    if (self.expired()) return;
    shard_pin_.reset();
    task(std::move(answer)...);
  };
}

void BrowserLink::go_on() {
  if (shard_pin_ || !send_slice()) return;
  const std::size_t left = slice_.size() - next_in_slice_;
  if (left == 0 && !is_last_slice_ && credit_ != 0) return ask_for_slice();
  if (owes_answer() && (!drains() || left == 0 || credit_ == 0) && may_answer()) answer(left);
}

// Returns false if the link goes on in a later turn, so that neither its filter nor its output
// holds up the shard.
bool BrowserLink::send_slice() {
  constexpr std::uint64_t kWorkPerTurn = 500'000;
  ClientScope& client = session_.scope();
  std::uint64_t work = 0;
  for (; next_in_slice_ != slice_.size() && may_send(); ++next_in_slice_) {
    if (work >= kWorkPerTurn || client.connection().output().size() >= DeliveryWindow::kLimit) {
      go_on_later();
      return false;
    }
    const BrowsedMessage& each = slice_[next_in_slice_];
    if (source_.filter && !source_.filter->matches(*each.message, client.shard().wall_time(), work))
      continue;
    const DeliveryFacts facts{.first_acquirer = !each.facts.redelivered,
                              .delivery_count = each.facts.counts.returned};
    if (!send(each.message, facts)) return false;
  }
  return true;
}

void BrowserLink::go_on_later() {
  session_.scope().shard().run_after(std::chrono::milliseconds(1),
                                     while_attached([this] { session_.links().wake(*this); }));
}

void BrowserLink::ask_for_slice() {
  slice_ = {};
  next_in_slice_ = 0;
  Shard& shard = session_.scope().shard();
  const auto then = while_attached([this](BrowseSlice slice) { take_slice(std::move(slice)); });
  shard.post(source_.queue.shard, BrowseMail{source_.queue,
                                             {.from = next_place_, .unacked = false},
                                             shard.back_here<BrowseSlice>(then)});
}

void BrowserLink::take_slice(BrowseSlice slice) {
  if (slice.gone) {
    return session_.detacher().detach_later(
        *this, {amqp10::condition::kResourceDeleted,
                queue_text(terms_.queue, session_.scope().vhost_name()) + " is gone"});
  }
  std::uint64_t unreadable = 0;
  slice_ = slice.chunk ? messages_of(*slice.chunk, unreadable) : std::move(slice.messages);
  next_place_ = slice.next;
  is_last_slice_ = !slice.next;
  session_.links().wake(*this);
}

}  // namespace coney
