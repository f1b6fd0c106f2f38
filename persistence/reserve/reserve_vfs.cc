#include "persistence/reserve/reserve_vfs.h"

#include <sqlite3.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <new>

#include "persistence/reserve/disk_reserve.h"

namespace coney::sqlite {
namespace {

// It is stored behind the default VFS's file object, whose pMethods points to it.
struct ReserveMethods : sqlite3_io_methods {
  const sqlite3_io_methods* plain = nullptr;
  const char* path = nullptr;  // SQLite keeps it until the file is closed.
  bool is_log = false;
};

const ReserveMethods& methods_of(const sqlite3_file* file) {
  return *static_cast<const ReserveMethods*>(file->pMethods);
}

template <typename Operation>
int repeat_with_reserve(const char* path, const Operation& operation) {
  for (;;) {
    errno = 0;
    const int code = operation();
    const int reason = errno;
    if (code == SQLITE_OK || (reason != ENOSPC && reason != EDQUOT)) return code;
    if (path && release_reserve_piece(std::filesystem::path(path).parent_path())) continue;
    errno = reason;
    return code;
  }
}

// Secures room for the next transactions before another program takes the released space. SQLite
// ignores zeros at the end of its log.
void extend_log(sqlite3_file* file) {
  constexpr int kStep = 4096, kExtension = 1 << 20;
  static constexpr std::array<char, kStep> kZeroPage{};
  const sqlite3_io_methods& plain = *methods_of(file).plain;
  sqlite3_int64 size = 0;
  int code = plain.xFileSize(file, &size);
  for (int added = 0; code == SQLITE_OK && added != kExtension; added += kStep)
    code = plain.xWrite(file, kZeroPage.data(), kStep, size + added);
}

int write_with_reserve(sqlite3_file* file, const void* bytes, int count, sqlite3_int64 offset) {
  const ReserveMethods& methods = methods_of(file);
  unsigned attempts = 0;
  const int code = repeat_with_reserve(methods.path, [&] {
    ++attempts;
    return methods.plain->xWrite(file, bytes, count, offset);
  });
  if (code == SQLITE_OK && attempts > 1 && methods.is_log) extend_log(file);
  return code;
}

int map_with_reserve(sqlite3_file* file, int region, int size, int extends, void volatile** map) {
  const ReserveMethods& methods = methods_of(file);
  return repeat_with_reserve(
      methods.path, [&] { return methods.plain->xShmMap(file, region, size, extends, map); });
}

sqlite3_vfs& plain_vfs() {
  static sqlite3_vfs* const vfs = sqlite3_vfs_find(nullptr);
  return *vfs;
}

int open_with_reserve(sqlite3_vfs* /*vfs*/, const char* path, sqlite3_file* file, int flags,
                      int* granted) {
  sqlite3_vfs& plain = plain_vfs();
  const int code = plain.xOpen(&plain, path, file, flags, granted);
  if (code != SQLITE_OK) return code;
  auto* methods = new (reinterpret_cast<char*>(file) + plain.szOsFile)
      ReserveMethods{*file->pMethods, file->pMethods, path, (flags & SQLITE_OPEN_WAL) != 0};
  methods->xWrite = write_with_reserve;
  if (methods->xShmMap) methods->xShmMap = map_with_reserve;
  file->pMethods = methods;
  return SQLITE_OK;
}

const char* register_reserve_vfs() {
  static sqlite3_vfs vfs = plain_vfs();
  vfs.zName = "coney-reserve";
  vfs.szOsFile += static_cast<int>(sizeof(ReserveMethods));
  vfs.xOpen = open_with_reserve;
  sqlite3_vfs_register(&vfs, 0);
  return vfs.zName;
}

}  // namespace

const char* reserve_vfs() {
  static const char* const name = register_reserve_vfs();
  return name;
}

}  // namespace coney::sqlite
