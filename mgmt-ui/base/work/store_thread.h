#pragma once
// The thread of an expendable database, so that a slow disk never holds up the management. Errors
// go to the log, at most once a minute. Called by the management's thread.

#include <chrono>
#include <optional>

#include "broker/base/log/log.h"
#include "mgmt-ui/base/work/mailbox.h"
#include "mgmt-ui/base/work/worker.h"
#include "persistence/storage_error.h"

namespace coney::management {

template <typename T>
using ThenStored = std::function<void(const StorageResult<T>&)>;

class StoreThread {
 public:
  StoreThread(const char* name, Mailbox& mailbox) : name_(name), mailbox_(mailbox), worker_(name) {}

  // Runs `work` on the thread, and then `then` on the management's. Fails at once if the disk has
  // let too much work pile up.
  template <typename T>
  void run(std::function<StorageResult<T>()> work, const ThenStored<T>& then) {
    constexpr std::size_t kMostWaiting = 256;
    if (waiting_ == kMostWaiting)
      return then(StorageError{StorageErrorCode::kIo, "the disk is too slow"});
    ++waiting_;
    std::function<void(StorageResult<T>)> finish = [this, then](const StorageResult<T>& result) {
      --waiting_;
      if (!result) report(result.error());
      then(result);
    };
    worker_.add(
        [work = std::move(work), back = mailbox_.way_back(std::move(finish))] { back(work()); });
  }
  // Drops the work that has not begun.
  void stop() { worker_.stop(); }

 private:
  void report(const StorageError& error) {
    const auto now = std::chrono::steady_clock::now();
    if (now < silent_until_ && error.code != StorageErrorCode::kCorrupt) return;
    silent_until_ = now + std::chrono::minutes(1);
    log::warning(log::Category::kStorage, "{}: {}", name_, error.message);
  }

  const char* const name_;
  Mailbox& mailbox_;
  std::size_t waiting_ = 0;
  std::chrono::steady_clock::time_point silent_until_;
  Worker worker_;
};

}  // namespace coney::management
