#pragma once
// Has the next file of the log ready before it is needed, and puts away those that are not needed
// any more, on a thread of its own: the log's thread waits for neither. Called by the log's thread.

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "persistence/inventory/inventory.h"
#include "persistence/log/log.h"
#include "persistence/log/log_files.h"
#include "persistence/log/log_writer.h"

namespace coney {

class LogFilePreparer : public LogFileSource {
 public:
  // Gives out files from `next` on, of options.file_bytes, the first of options.first_file_bytes;
  // that one is made ready at once.
  LogFilePreparer(LogFiles files, LogFileNumber next, const LogOptions& options);
  // Puts away what is left to put away; the file that is ready stays for the next time.
  ~LogFilePreparer() override;

  // The file that is ready, or waits for it. After an error the same number is tried again.
  StorageResult<NewLogFile> next_file() override;
  // Makes the next file ready if it is not.
  void prepare();
  bool is_prepared();
  StorageResult<void> claim(std::uint64_t bytes) override;

  // The size of new files while the disk is low.
  std::uint64_t small_file_bytes() const;
  bool makes_small_files() const { return makes_small_files_; }
  // Deletes the spare files, and replaces a large file that is ready with a small one.
  void shrink();
  // Lets the log exceed its share of the reserve to write so many bytes, if they all fit.
  void allow_cleaning(std::uint64_t bytes);

  // Adds a file to the inventory. REQUIRES: the file is synced, and no failure can abandon it.
  void record(LogFileNumber number);

  // In this order. When the disk refuses, it is tried again with the next call.
  void retire(LogFileNumber number) { put_away({number, true}); }
  void discard(LogFileNumber number) { put_away({number, false}); }
  // Postpones both. Any thread; waits for a file that is being put away.
  void keep_files_until(std::chrono::steady_clock::time_point time);

 private:
  static constexpr std::chrono::milliseconds kRest{1};

  struct Unneeded {
    LogFileNumber number{};
    bool may_be_used_again = false;
  };

  void put_away(Unneeded file);
  void run();
  bool has_to_record() const {
    return !unrecorded_.empty() && std::chrono::steady_clock::now() >= records_from_;
  }
  bool has_to_shrink() const {
    return shrinks_ && std::chrono::steady_clock::now() >= keeps_until_;
  }
  bool has_to_make() const { return wanted_ && !ready_; }
  bool has_to_tidy() const {
    return tidy_ && !unneeded_.empty() && std::chrono::steady_clock::now() >= keeps_until_;
  }
  void make(std::unique_lock<std::mutex>& lock);
  bool rest();
  StorageResult<LogFiles::Created> create(LogFileNumber number, bool is_first);
  void delete_unused(std::unique_lock<std::mutex>& lock);
  void tidy(std::unique_lock<std::mutex>& lock);
  void record_next(std::unique_lock<std::mutex>& lock);
  StorageResult<void> remove_from_inventory(LogFileNumber number);
  std::uint32_t make_salt(LogFileNumber number) const;

  LogFiles files_;  // the thread's
  const LogOptions options_;
  std::atomic<bool> makes_small_files_{false};

  std::mutex mutex_;
  std::condition_variable changed_;
  LogFileNumber next_;
  bool wanted_ = true;
  bool waited_for_ = false;
  bool first_ = true;
  std::optional<StorageResult<LogFiles::Created>> ready_;
  std::uint64_t newest_bytes_ = 0;  // The size of the last file that was given out.
  std::deque<InventoryEntry> unrecorded_;
  std::chrono::steady_clock::time_point records_from_{};  // Set when the inventory has failed.
  std::deque<Unneeded> unneeded_;
  bool tidy_ = true;  // false: the disk refused, do not try the same again for now
  bool is_tidying_ = false;
  bool shrinks_ = false;
  std::uint64_t cleaning_bytes_ = 0;  // What is left of allow_cleaning().
  std::chrono::steady_clock::time_point keeps_until_{};
  bool stop_ = false;
  std::thread thread_;
};

}  // namespace coney
