#include "persistence/history/expendable_database.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {
namespace {

constexpr std::int64_t kPageSize = 4096;
constexpr std::int64_t kSchemaVersion = 1;

}  // namespace

ExpendableDatabase::ExpendableDatabase(Options options) : options_(std::move(options)) {
  assert(options_.max_size >= kLeastSize);
}

// The remaining eighth is for SQLite's log.
std::int64_t ExpendableDatabase::most_pages() const {
  return options_.max_size / 8 * 7 / kPageSize;
}

bool ExpendableDatabase::is_full() {
  const std::int64_t pages = run("PRAGMA page_count"), used = pages - run("PRAGMA freelist_count");
  if (holds_size_ && used > std::max(pages, kLeastSize / kPageSize) / 8 * 7) return true;
  return used + 2 * transaction_size() / kPageSize > most_pages();
}

// The statements are fixed, so SQLITE_ERROR and SQLITE_CONSTRAINT mean that the tables are wrong.
void ExpendableDatabase::check(int code) {
  if (code == SQLITE_OK || error_) return;
  const int primary = code & 0xff;
  const bool is_damaged = primary == SQLITE_CORRUPT || primary == SQLITE_NOTADB ||
                          primary == SQLITE_ERROR || primary == SQLITE_CONSTRAINT;
  error_ = {
      is_damaged ? StorageErrorCode::kCorrupt : StorageErrorCode::kIo,
      options_.path.string() +
          (is_damaged ? " is damaged, and is replaced by an empty file: " : " cannot be used: ") +
          sqlite3_errstr(code)};
}

void ExpendableDatabase::open() {
  auto opened = sqlite::Database::open(options_.path, nullptr);
  if (!opened) return check(SQLITE_CANTOPEN);
  database_.emplace(std::move(*opened));
  const std::int64_t version = run("PRAGMA user_version");
  if (version > kSchemaVersion) {
    error_ = {StorageErrorCode::kOtherVersion,
              options_.path.string() + " was written by a newer version, and is left alone"};
  }
  const auto set = [this](const std::string& name, std::int64_t value) {
    if (!error_) check(database_->run(("PRAGMA " + name + " = " + std::to_string(value)).c_str()));
  };
  const std::int64_t log_pages = std::min<std::int64_t>(1000, transaction_size() / kPageSize);
  set("page_size", kPageSize);
  if (version == 0) run("PRAGMA auto_vacuum = INCREMENTAL");
  run("PRAGMA journal_mode = WAL");
  run(options_.is_evidence ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = NORMAL");
  run("PRAGMA temp_store = MEMORY");
  run("PRAGMA secure_delete = OFF");
  set("wal_autocheckpoint", log_pages);
  set("journal_size_limit", log_pages * kPageSize);
  set("max_page_count", most_pages());
  if (version != 0) return;
  run("BEGIN");
  if (!error_) check(database_->run(options_.schema));
  set("user_version", kSchemaVersion);
  run("COMMIT");
}

void ExpendableDatabase::close_after_error() {
  statements_.clear();
  database_.reset();
  if (error_->code != StorageErrorCode::kCorrupt) return;
  const std::string path = options_.path.string();
  std::error_code ignored;
  for (const char* suffix : {"-wal", "-shm"}) std::filesystem::remove(path + suffix, ignored);
  if (options_.is_evidence) std::filesystem::rename(path, path + ".damaged", ignored);
  std::filesystem::remove(path, ignored);
}

StorageResult<void> ExpendableDatabase::transact(const std::function<void()>& work) {
  error_.reset();
  if (!database_) open();
  run("BEGIN");
  if (!error_) work();
  // This shrinks the file after the limit was lowered.
  if (run("PRAGMA page_count") > most_pages()) run("PRAGMA incremental_vacuum");
  run("COMMIT");
  if (!error_) return {};
  close_after_error();
  return *error_;
}

}  // namespace coney
