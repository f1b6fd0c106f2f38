#include "broker/shard/inbox.h"

#include <cassert>
#include <iterator>

namespace coney {

bool Inbox::append(std::vector<Mail>& batch) {
  assert(!batch.empty());
  std::lock_guard lock(mutex_);
  if (mail_.empty()) {
    mail_.swap(batch);
  } else {
    mail_.insert(mail_.end(), std::make_move_iterator(batch.begin()),
                 std::make_move_iterator(batch.end()));
    batch.clear();
  }
  has_mail_.store(true, std::memory_order_release);
  return !std::exchange(has_woken_, true);
}

bool Inbox::leave_version(CatalogUpdatePtr version) {
  std::lock_guard lock(mutex_);
  auto* last = mail_.empty() ? nullptr : std::get_if<ChangesMail>(&mail_.back());
  if (last && !last->concerns_shard) {
    last->update.swap(version);  // The older version is destroyed outside of the lock.
  } else {
    mail_.emplace_back(ChangesMail{std::move(version), false});
  }
  has_mail_.store(true, std::memory_order_release);
  has_left_version_.store(true, std::memory_order_release);
  return std::exchange(awaits_version_, false);
}

bool Inbox::await_version() {
  std::lock_guard lock(mutex_);
  awaits_version_ = true;
  return has_left_version();
}

void Inbox::take(std::vector<Mail>& into) {
  assert(into.empty());
  std::lock_guard lock(mutex_);
  mail_.swap(into);
  has_woken_ = false;
  has_left_version_.store(false, std::memory_order_relaxed);
  has_mail_.store(false, std::memory_order_relaxed);
}

}  // namespace coney
