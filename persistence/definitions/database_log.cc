#include "persistence/definitions/database_log.h"

#include <sqlite3.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>

#include "persistence/byte_buffer.h"
#include "persistence/system_error.h"

namespace coney::sqlite {
namespace {

// SQLite's largest page. Its VFS cuts a write of 128 KiB or more short, and reports a full disk.
constexpr sqlite3_int64 kPiece = 64 << 10;

class LogFile {
 public:
  // `name`: as SQLite passes names to a VFS. It lives as long as this.
  LogFile(sqlite3_vfs* vfs, const char* name)
      : vfs_(vfs),
        name_(name),
        memory_(new std::max_align_t[static_cast<std::size_t>(vfs->szOsFile) /
                                         sizeof(std::max_align_t) +
                                     1]()) {}
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;
  ~LogFile() {
    if (file()->pMethods) file()->pMethods->xClose(file());
  }

  int write_again() {
    int exists = 0;
    int code = vfs_->xAccess(vfs_, name_, SQLITE_ACCESS_EXISTS, &exists);
    if (code != SQLITE_OK || !exists) return code;
    // As one that is made, so that its name is synced with it.
    constexpr int kFlags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_WAL;
    code = vfs_->xOpen(vfs_, name_, file(), kFlags, nullptr);
    if (code == SQLITE_OK) code = copy_in_place();
    if (code != SQLITE_OK && code != SQLITE_FULL) return code;
    return file()->pMethods->xSync(file(), SQLITE_SYNC_NORMAL);
  }

 private:
  sqlite3_file* file() const { return reinterpret_cast<sqlite3_file*>(memory_.get()); }

  int copy_in_place() {
    const sqlite3_io_methods& methods = *file()->pMethods;
    sqlite3_int64 size = 0;
    int code = methods.xFileSize(file(), &size);
    ByteBuffer bytes(static_cast<std::size_t>(std::min(size, kPiece)));
    for (sqlite3_int64 at = 0; code == SQLITE_OK && at < size; at += kPiece) {
      const int count = static_cast<int>(std::min(size - at, kPiece));
      code = methods.xRead(file(), bytes.data(), count, at);
      if (code == SQLITE_OK) code = methods.xWrite(file(), bytes.data(), count, at);
    }
    return code;
  }

  sqlite3_vfs* const vfs_;
  const char* const name_;
  const std::unique_ptr<std::max_align_t[]> memory_;
};

}  // namespace

StorageResult<void> write_log_again(const std::filesystem::path& database, const char* vfs) {
  sqlite3_vfs* const system = sqlite3_vfs_find(vfs);
  const std::string log = database.string() + "-wal";
  const std::unique_ptr<const char, void (*)(const char*)> name(
      sqlite3_create_filename(database.c_str(), "", log.c_str(), 0, nullptr),
      [](const char* text) { sqlite3_free_filename(text); });
  const int code = LogFile(system, sqlite3_filename_wal(name.get())).write_again();
  if (code == SQLITE_OK) return {};
  return system_error(system->xGetLastError(system, 0, nullptr), "cannot rewrite", log);
}

}  // namespace coney::sqlite
