#include "persistence/log/log_file_preparer.h"

#include <algorithm>
#include <random>
#include <utility>

#include "persistence/reserve/disk_reserve.h"
#include "persistence/thread_name.h"

namespace coney {

LogFilePreparer::LogFilePreparer(LogFiles files, LogFileNumber next, const LogOptions& options)
    : files_(std::move(files)), options_(options), next_(next), thread_([this] { run(); }) {}

LogFilePreparer::~LogFilePreparer() {
  {
    std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

StorageResult<NewLogFile> LogFilePreparer::next_file() {
  std::unique_lock lock(mutex_);
  if (ready_ && !*ready_) {  // that was some time ago
    ready_.reset();
  }
  wanted_ = waited_for_ = true;
  changed_.notify_all();
  changed_.wait(lock, [&] { return ready_.has_value(); });
  wanted_ = waited_for_ = false;
  auto made = *std::exchange(ready_, std::nullopt);
  if (!made) return made.error();
  first_ = false;
  newest_bytes_ = made->bytes;
  LogFileNumber number = next_;
  next_ = LogFileNumber{static_cast<std::uint64_t>(next_) + 1};
  return NewLogFile{number, std::move(made->file), made->bytes, make_salt(number)};
}

void LogFilePreparer::prepare() {
  std::lock_guard lock(mutex_);
  if (std::exchange(wanted_, true)) return;
  changed_.notify_all();
}

bool LogFilePreparer::is_prepared() {
  std::lock_guard lock(mutex_);
  return ready_ && *ready_;
}

std::uint64_t LogFilePreparer::small_file_bytes() const {
  constexpr std::uint64_t kSmallest = 2 * LogBatch::kBlockBytes;
  return std::min(options_.file_bytes, std::max(options_.file_bytes / 32, kSmallest));
}

StorageResult<void> LogFilePreparer::claim(std::uint64_t bytes) {
  if (!options_.reserve) return {};
  auto claimed = options_.reserve->claim(DiskUse::kLog, bytes);
  std::lock_guard lock(mutex_);
  if (claimed || bytes > cleaning_bytes_) return claimed;
  cleaning_bytes_ -= bytes;
  return options_.reserve->claim(DiskUse::kCleaning, bytes);
}

void LogFilePreparer::allow_cleaning(std::uint64_t bytes) {
  bytes += small_file_bytes();
  if (!options_.reserve || !options_.reserve->allows(DiskUse::kCleaning, bytes)) return;
  std::lock_guard lock(mutex_);
  cleaning_bytes_ = bytes;
}

void LogFilePreparer::shrink() {
  std::lock_guard lock(mutex_);
  shrinks_ = tidy_ = true;
  changed_.notify_all();
}

void LogFilePreparer::delete_unused(std::unique_lock<std::mutex>& lock) {
  const LogFileNumber number = next_;
  const bool is_large = ready_ && *ready_ && (*ready_)->bytes > small_file_bytes() && !waited_for_;
  // A file that could not be made is tried again.
  if (is_large || (ready_ && !*ready_ && !waited_for_)) ready_.reset();
  shrinks_ = false;
  is_tidying_ = true;
  lock.unlock();
  if (is_large) (void)files_.discard(number);
  files_.delete_spares();
  lock.lock();
  is_tidying_ = false;
  changed_.notify_all();
}

// An older file needs no length, because the header of its successor says where it ends.
void LogFilePreparer::record(LogFileNumber number) {
  if (!options_.inventory) return;
  std::lock_guard lock(mutex_);
  const bool is_newest = LogFileNumber{static_cast<std::uint64_t>(number) + 1} == next_;
  unrecorded_.push_back({log_format::file_name(number), is_newest ? newest_bytes_ : 0});
  changed_.notify_all();
}

void LogFilePreparer::put_away(Unneeded file) {
  {
    std::lock_guard lock(mutex_);
    unneeded_.push_back(file);
    tidy_ = true;
  }
  changed_.notify_all();
}

void LogFilePreparer::keep_files_until(std::chrono::steady_clock::time_point time) {
  std::unique_lock lock(mutex_);
  keeps_until_ = time;
  changed_.notify_all();
  changed_.wait(lock, [&] { return !is_tidying_; });
}

void LogFilePreparer::run() {
  name_this_thread("log-files");
  std::unique_lock lock(mutex_);
  while (true) {
    if (has_to_record()) {
      record_next(lock);
    } else if (has_to_tidy()) {
      // What is put away may be what the next file is made of.
      tidy(lock);
    } else if (stop_) {
      return;
    } else if (has_to_shrink()) {
      delete_unused(lock);
    } else if (has_to_make()) {
      make(lock);
    } else if (!unrecorded_.empty()) {
      changed_.wait_until(lock, records_from_);
    } else if (tidy_ && !unneeded_.empty()) {
      changed_.wait_until(lock, std::chrono::steady_clock::time_point(keeps_until_));
    } else {
      changed_.wait(lock);
    }
  }
}

void LogFilePreparer::record_next(std::unique_lock<std::mutex>& lock) {
  const InventoryEntry entry = unrecorded_.front();
  const bool is_last = unrecorded_.size() == 1;
  lock.unlock();
  auto done = options_.inventory->record(entry);
  if (done && is_last) done = options_.inventory->sync();
  lock.lock();
  if (done) return unrecorded_.pop_front();
  records_from_ = std::chrono::steady_clock::now() + options_.retry;
}

StorageResult<void> LogFilePreparer::remove_from_inventory(LogFileNumber number) {
  if (!options_.inventory) return {};
  auto removed = options_.inventory->remove(log_format::file_name(number));
  return removed ? options_.inventory->sync() : removed;
}

void LogFilePreparer::tidy(std::unique_lock<std::mutex>& lock) {
  Unneeded file = unneeded_.front();
  is_tidying_ = true;
  std::erase_if(unrecorded_, [name = log_format::file_name(file.number)](const auto& entry) {
    return entry.file == name;
  });
  lock.unlock();
  auto done = remove_from_inventory(file.number);
  if (done)
    done = file.may_be_used_again ? files_.retire(file.number) : files_.discard(file.number);
  lock.lock();
  is_tidying_ = false;
  changed_.notify_all();
  if (done) {
    unneeded_.pop_front();
  } else {
    tidy_ = false;
  }
}

void LogFilePreparer::make(std::unique_lock<std::mutex>& lock) {
  LogFileNumber number = next_;
  const bool is_first = first_;
  lock.unlock();
  auto made = create(number, is_first);
  lock.lock();
  ready_ = std::move(made);
  changed_.notify_all();
}

StorageResult<LogFiles::Created> LogFilePreparer::create(LogFileNumber number, bool is_first) {
  DiskReserve* const reserve = options_.reserve;
  makes_small_files_ = reserve && reserve->is_disk_low();
  std::uint64_t bytes = makes_small_files_ ? small_file_bytes() : options_.file_bytes;
  if (is_first) bytes = std::min(bytes, options_.first_file_bytes);
  // On a full disk the old files may have to stay, so each start uses up some of the reserve.
  if (is_first && reserve && reserve->is_needed())
    bytes = std::min(bytes, LogBatch::kBlockBytes / 4);
  if (auto spare = files_.reuse_spare(number)) return std::move(*spare);
  // Another program may take the space that the reserve has just released.
  constexpr int kAttempts = 4;
  for (int attempt = 1;; ++attempt) {
    const auto claimed =
        reserve && is_first ? reserve->claim(DiskUse::kStart, bytes) : claim(bytes);
    if (!claimed) return claimed.error();
    auto made = files_.create(number, bytes, [this] { return rest(); });
    const bool lacks_space = !made && made.error().code == StorageErrorCode::kNoSpace;
    if (!lacks_space || !makes_small_files_ || attempt == kAttempts) return made;
  }
}

// The disk is left to the log for most of the time, as long as the log can do without the file.
// Where confirms wait for it, the zeros would cost them more than they save.
bool LogFilePreparer::rest() {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, kRest, [&] { return waited_for_ || stop_; });
  return first_ || !waited_for_;
}

std::uint32_t LogFilePreparer::make_salt(LogFileNumber number) const {
  if (options_.salt != 0) return options_.salt + static_cast<std::uint32_t>(number);
  return std::random_device()();
}

}  // namespace coney
