#include "persistence/log/log_file_preparer.h"

#include <algorithm>
#include <random>
#include <utility>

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
  std::unique_lock lock(mutex_);
  while (true) {
    if (has_to_record()) {
      record_next(lock);
    } else if (has_to_tidy()) {
      // What is put away may be what the next file is made of.
      tidy(lock);
    } else if (stop_) {
      return;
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
  std::uint64_t bytes = first_ ? options_.first_file_bytes : options_.file_bytes;
  lock.unlock();
  auto made =
      files_.create(number, std::min(bytes, options_.file_bytes), [this] { return rest(); });
  lock.lock();
  ready_ = std::move(made);
  changed_.notify_all();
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
