#pragma once
// Holds mail that has come before its addressee can take it: a queue that is not known yet or does
// not serve, or a node whose links are not all there. The mail of one addressee keeps its order.
// Used by one thread.

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace coney {

template <typename Addressee, typename Item>
class EarlyMail {
 public:
  // When `limit` items are held, the older half is dropped. That suits mail that is sent again.
  explicit EarlyMail(std::size_t limit = SIZE_MAX) : limit_(limit) {}

  // Returns whether this is the only item for the addressee.
  bool hold(const Addressee& to, Item item) {
    if (size_ >= limit_) {
      drop_where([oldest = next_ - limit_ / 2](const Held& each) { return each.number < oldest; });
    }
    std::vector<Held>& held = mail_[to];
    held.push_back({next_++, std::move(item)});
    ++size_;
    return held.size() == 1;
  }

  std::vector<Item> take(const Addressee& to) {
    return take_if(to, [](const Item&) { return true; });
  }
  template <typename Predicate>
  std::vector<Item> take_if(const Addressee& to, const Predicate& is_due) {
    std::vector<Item> due;
    const auto found = mail_.find(to);
    if (found == mail_.end()) return due;
    for (Held& each : std::exchange(found->second, {})) {
      is_due(each.item) ? due.push_back(std::move(each.item))
                        : found->second.push_back(std::move(each));
    }
    size_ -= due.size();
    if (found->second.empty()) mail_.erase(found);
    return due;
  }
  template <typename Predicate>
  void drop_if(const Predicate& is_void) {
    drop_where([&is_void](const Held& each) { return is_void(each.item); });
  }

  std::vector<Addressee> addressees() const {
    std::vector<Addressee> all;
    all.reserve(mail_.size());
    for (const auto& [to, held] : mail_) all.push_back(to);
    return all;
  }

 private:
  struct Held {
    std::uint64_t number = 0;
    Item item;
  };

  template <typename Predicate>
  void drop_where(const Predicate& matches) {
    for (auto& [to, held] : mail_) size_ -= std::erase_if(held, matches);
    std::erase_if(mail_, [](const auto& each) { return each.second.empty(); });
  }

  const std::size_t limit_;
  std::map<Addressee, std::vector<Held>> mail_;
  std::size_t size_ = 0;
  std::uint64_t next_ = 0;
};

}  // namespace coney
