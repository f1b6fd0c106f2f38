#pragma once
// Where the other threads put a shard's mail. One of the few objects with a mutex: it is held for
// the time of moving a batch.

#include <atomic>
#include <mutex>
#include <vector>

#include "broker/shard/mail.h"

namespace coney {

class Inbox {
 public:
  // Any thread. Empties `batch`, which may come back with memory of another one. True: the
  // owner is to be woken. REQUIRES: `batch` is not empty.
  bool append(std::vector<Mail>& batch);

  // Any thread. Appends a version of the catalog that can wait for the owner's next turn, or
  // replaces such a version at the end of the inbox. True: the owner is to be woken all the same.
  bool leave_version(CatalogUpdatePtr version);
  bool has_left_version() const { return has_left_version_.load(std::memory_order_acquire); }
  // The next version has to wake the owner. True: it is here already.
  bool await_version();

  // Any thread; one load. Mail that was appended before something this thread has learnt of (by
  // other mail, through a socket) is seen.
  bool has_mail() const { return has_mail_.load(std::memory_order_acquire); }

  // The owner's thread. REQUIRES: `into` is empty; its memory goes into the inbox.
  void take(std::vector<Mail>& into);

 private:
  std::mutex mutex_;
  std::vector<Mail> mail_;                           // guarded by mutex_
  bool has_woken_ = false, awaits_version_ = false;  // guarded by mutex_
  std::atomic<bool> has_mail_{false}, has_left_version_{false};
};

}  // namespace coney
