#include "broker/bridge/transit.h"

#include <algorithm>

namespace coney {

void Transit::add(DeliveryTag tag, MessageRef message) {
  if (!message) return done_.push_back(tag);
  ++size_;
  bytes_ += message->size();
  waiting_.push_back({tag, std::move(message), ++added_});
}

std::vector<Transit::Acknowledgement> Transit::take_acknowledgements() {
  std::vector<Acknowledgement> all;
  for (const DeliveryTag tag : done_) {
    if (tag == 0) continue;
    const bool is_next = tag == acknowledged_ + 1;
    if (is_next && !all.empty() && all.back().multiple) all.pop_back();
    all.push_back({tag, is_next});
    is_next ? void(++acknowledged_) : void(ahead_.insert(tag));
    while (ahead_.erase(acknowledged_ + 1) != 0) ++acknowledged_;
  }
  done_.clear();
  return all;
}

void Transit::source_lost() {
  const auto drop_copies = [this](auto& items) {
    for (Item& item : items) {
      if (item.tag != 0 && item.message) drop(item);
    }
  };
  const auto is_dropped = [](const Item& item) { return !item.message; };
  drop_copies(waiting_);
  drop_copies(sent_);
  drop_copies(refused_);
  std::erase_if(waiting_, is_dropped);
  std::erase_if(refused_, is_dropped);
  pass_settled();
  done_.clear();
  ahead_.clear();
  acknowledged_ = 0;
}

const Message* Transit::send_next() {
  if (waiting_.empty() || is_refused() || sent_.size() >= window_) return nullptr;
  sent_.push_back(std::move(waiting_.front()));
  waiting_.pop_front();
  return &*sent_.back().message;
}

void Transit::confirm(PublishSequence sequence, bool multiple, bool accepted) {
  if (sequence <= confirmed_ || sequence - confirmed_ > sent_.size()) return;
  const std::size_t end = sequence - confirmed_;
  for (std::size_t at = multiple ? 0 : end - 1; at != end; ++at) settle(sent_[at], accepted);
  pass_settled();
}

void Transit::pass_settled() {
  for (; !sent_.empty() && !sent_.front().message; ++confirmed_) sent_.pop_front();
}

void Transit::settle(Item& item, bool accepted) {
  if (!item.message) return;
  if (!accepted) return refused_.push_back(std::exchange(item, {}));
  done_.push_back(item.tag);
  drop(item);
  ++arrived_;
  ++window_;
}

void Transit::drop(Item& item) {
  bytes_ -= item.message->size();
  item.message.reset();
  --size_;
}

bool Transit::retry() {
  if (!sent_.empty() || !is_refused()) return false;
  std::ranges::sort(refused_, {}, &Item::order);
  waiting_.insert(waiting_.begin(), refused_.begin(), refused_.end());
  refused_.clear();
  window_ = 1;
  return true;
}

void Transit::destination_lost() {
  confirm(confirmed_ + sent_.size(), true, false);
  retry();
  confirmed_ = 0;
}

}  // namespace coney
