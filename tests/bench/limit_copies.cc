#include "tests/bench/limit_copies.h"

#include <sys/eventfd.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "tests/bench/limit_link.h"
#include "tests/bench/limit_log.h"

namespace bench {
namespace {

// The majority waits for a copy that lags further, so that no copy's work is left undone.
constexpr std::uint64_t kLongestLag = std::uint64_t{4} << 20;

[[noreturn]] void follow(LimitLink link, const std::shared_ptr<LimitLog>& log) {
  for (std::uint64_t bytes = 0;;) {
    link.read(&bytes, sizeof bytes);
    link.read(log->grow(bytes), bytes);
    log->sync();
    link.write(&bytes, sizeof bytes);
    link.flush();
  }
}

}  // namespace

LimitCopies::LimitCopies(const std::string& directory, unsigned count)
    : news_(::eventfd(0, EFD_NONBLOCK)), copies_(count) {
  for (Copy& copy : copies_) {
    const auto log = std::make_shared<LimitLog>(directory);
    Store store = [log](const Batches& batches, std::uint64_t) {
      for (const auto& batch : batches) log->append(*batch);
      log->sync();
    };
    if (&copy != &copies_.front()) {
      auto [near, far] = LimitLink::open();
      std::thread(follow, std::move(far), log).detach();
      store = [link = std::make_shared<LimitLink>(std::move(near))](const Batches& batches,
                                                                    std::uint64_t bytes) {
        link->write(&bytes, sizeof bytes);
        for (const auto& batch : batches) link->write(batch->data(), batch->size());
        link->flush();
        link->read(&bytes, sizeof bytes);
      };
    }
    std::thread([this, &copy, store] { keep(copy, store); }).detach();
  }
}

std::uint64_t LimitCopies::submit() {
  if (batch_.empty()) return submitted_;
  const std::size_t size = batch_.size();
  const auto batch = std::make_shared<const std::string>(std::exchange(batch_, {}));
  batch_.reserve(size);
  {
    const std::lock_guard lock(mutex_);
    for (Copy& copy : copies_) copy.waiting.push_back(batch);
  }
  has_batches_.notify_all();
  return submitted_ += size;
}

std::uint64_t LimitCopies::committed() {
  const std::lock_guard lock(mutex_);
  return committed_;
}

void LimitCopies::keep(Copy& copy, const Store& store) {
  for (std::unique_lock lock(mutex_);;) {
    has_batches_.wait(lock, [&copy] { return !copy.waiting.empty(); });
    const Batches batches = std::exchange(copy.waiting, {});
    lock.unlock();
    std::uint64_t bytes = 0;
    for (const auto& batch : batches) bytes += batch->size();
    store(batches, bytes);
    lock.lock();
    copy.synced += bytes;
    const bool has_news = count_votes();
    lock.unlock();
    if (has_news) ::eventfd_write(news_, 1);
    lock.lock();
  }
}

bool LimitCopies::count_votes() {
  std::vector<std::uint64_t> synced(copies_.size());
  std::ranges::transform(copies_, synced.begin(), &Copy::synced);
  std::ranges::sort(synced);
  const std::uint64_t now = std::min(synced[(synced.size() - 1) / 2], synced.front() + kLongestLag);
  return std::exchange(committed_, now) != now;
}

}  // namespace bench
