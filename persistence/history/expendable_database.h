#pragma once
// An SQLite file of bounded size that the broker can do without. It is opened on first use, and
// again after an error. A damaged file is replaced by an empty one. Used by one thread at a time.

#include <sqlite3.h>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>

#include "persistence/definitions/sqlite.h"

namespace coney {

class ExpendableDatabase {
 public:
  static constexpr std::int64_t kLeastSize = std::int64_t{8} << 20;

  struct Options {
    std::filesystem::path path;
    const char* schema = "";
    std::int64_t max_size = 0;  // In bytes, including SQLite's log; at least kLeastSize.
    // Every commit is synced, and the last damaged file is kept with the suffix ".damaged".
    bool is_evidence = false;
  };
  explicit ExpendableDatabase(Options options);

  // Runs `work` as one transaction, which should write no more than transaction_size().
  StorageResult<void> transact(const std::function<void()>& work);
  std::int64_t transaction_size() const { return options_.max_size / 32; }

  // While this is on, the file's present size is its limit, but no less than kLeastSize.
  void hold_size(bool on) { holds_size_ = on; }

  // The rest may only be called from `work`. After an error they do nothing, and find no rows.
  // `sql` has to be a literal, because its statement is kept.
  template <typename... Values>
  void each_row(const char* sql, const std::function<void(const sqlite::Statement&)>& visit,
                const Values&... values) {
    if (error_) return;
    sqlite::Statement& statement = statements_.try_emplace(sql, *database_, sql).first->second;
    statement.bind(values...);
    int code = SQLITE_ROW;
    while ((code = statement.next()) == SQLITE_ROW) visit(statement);
    check(code == SQLITE_DONE ? SQLITE_OK : code);
  }
  // Returns the first column of the last row, or 0.
  template <typename... Values>
  std::int64_t run(const char* sql, const Values&... values) {
    std::int64_t result = 0;
    each_row(
        sql, [&result](const sqlite::Statement& row) { result = row.integer(0); }, values...);
    return result;
  }
  // The owner has to delete rows before it adds more.
  bool is_full();
  void report_damage() { check(SQLITE_CORRUPT); }

 private:
  void open();
  void check(int code);
  void close_after_error();
  std::int64_t most_pages() const;

  const Options options_;
  std::optional<sqlite::Database> database_;
  std::map<const char*, sqlite::Statement> statements_;
  std::optional<StorageError> error_;
  bool holds_size_ = false;
};

}  // namespace coney
