#pragma once
// The credit that this node owes to a sender on another node. Credit is added up for each account
// and returned in one message, at the end of a turn or when the receiver has room again. The
// sender counts the same bytes in a DeliveryWindow, or against its publisher. Credit belongs to one
// link or one leader, and is never sent twice. Used by one thread.

#include <map>
#include <utility>

namespace coney {

template <typename Account, typename Credit>
class OwedCredit {
 public:
  // The sum for `account`, which the caller adds to.
  Credit& of(const Account& account) { return owed_[account]; }
  bool empty() const { return owed_.empty(); }

  // Calls `send(account, credit)` for each account that `has_room(account)` accepts.
  template <typename HasRoom, typename Send>
  void give_back_if(const HasRoom& has_room, const Send& send) {
    std::erase_if(owed_, [&](const auto& each) {
      if (!has_room(each.first)) return false;
      send(each.first, each.second);
      return true;
    });
  }
  template <typename Send>
  void give_back(const Send& send) {
    give_back_if([](const Account&) { return true; }, send);
  }

  // The sender no longer expects the credit, because the consumer or the link is gone.
  void forget(const Account& account) { owed_.erase(account); }
  void forget_all() { owed_.clear(); }

 private:
  std::map<Account, Credit> owed_;
};

}  // namespace coney
