// The names of files and directories. The working directory is the root, and there are neither
// links nor permissions.

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cstdarg>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "tests/sim/libc/calls.h"

using namespace coney::sim::os;

namespace {

constexpr unsigned kBlock = 4096;

Disk& disk() {
  return this_machine().disk;
}

std::string absolute(const char* path, int directory = AT_FDCWD) {
  const std::filesystem::path base = directory == AT_FDCWD ? "/" : find<OpenFile>(directory)->path;
  std::string normal = (base / path).lexically_normal();
  if (normal.size() > 1 && normal.back() == '/') normal.pop_back();
  return normal;
}

long open_file(const std::string& path, int flags) {
  if (!disk().is_directory(path) && !disk().find(path)) {
    if ((flags & O_CREAT) == 0) return -ENOENT;
    if (const long error = disk().create(path)) return error;
  } else if ((flags & O_EXCL) != 0) {
    return -EEXIST;
  }
  const std::shared_ptr<Inode> inode = disk().find(path);
  if (inode && (flags & O_DIRECTORY) != 0) return -ENOTDIR;
  if (inode && (flags & O_TRUNC) != 0) {
    if (const long error = disk().resize(*inode, 0)) return error;
  }
  const auto file = std::make_shared<OpenFile>(disk(), path, inode);
  file->is_read_only = (flags & O_ACCMODE) == O_RDONLY;
  return this_process().add(file);
}

// SQLite keeps one table of open files for all nodes. Since each process sees another device, it
// does not mistake a file for one that a killed process had open.
int describe(const Inode* file, struct stat* status) {
  *status = {};
  status->st_dev = static_cast<dev_t>(this_process().id());
  status->st_ino = file ? file->number : 0;
  status->st_mode = file ? S_IFREG | 0600 : S_IFDIR | 0700;
  status->st_nlink = 1;
  status->st_size = file ? static_cast<off_t>(file->cached.size) : 0;
  status->st_blksize = kBlock;
  return 0;
}

int describe(const std::string& path, struct stat* status) {
  const std::shared_ptr<Inode> file = disk().find(path);
  return file || disk().is_directory(path) ? describe(file.get(), status) : status_of(-ENOENT);
}

struct Listing {
  int fd = -1;
  std::vector<std::string> names;
  dirent entry{};
};

// std::ifstream opens a FILE, and then reads from its descriptor.
std::map<FILE*, int>& streams() {
  static std::map<FILE*, int> open;
  return open;
}

}  // namespace

extern "C" {

int openat(int directory, const char* path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = va_arg(arguments, mode_t);
  va_end(arguments);
  PASS_ON(openat, directory, path, flags, mode);
  return status_of(open_file(absolute(path, directory), flags));
}

int open(const char* path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = va_arg(arguments, mode_t);
  va_end(arguments);
  return openat(AT_FDCWD, path, flags, mode);
}
int open64(const char*, int, ...) __attribute__((alias("open")));

FILE* fopen64(const char* path, const char* mode) {
  PASS_ON(fopen64, path, mode);
  if (mode[0] != 'r') unsupported("streams that write");
  const int fd = open(path, O_RDONLY);
  return fd < 0 ? nullptr : streams().emplace(fopencookie(nullptr, "r", {}), fd).first->first;
}
FILE* fopen(const char*, const char*) __attribute__((alias("fopen64")));

int fileno(FILE* stream) noexcept {
  PASS_ON_IF(!is_simulated() || !streams().contains(stream), fileno, stream);
  return streams().at(stream);
}

int fclose(FILE* stream) {
  PASS_ON_IF(!is_simulated() || !streams().contains(stream), fclose, stream);
  close(streams().extract(stream).mapped());
  return fclose(stream);
}

int stat(const char* path, struct stat* status) noexcept {
  PASS_ON(stat, path, status);
  return describe(absolute(path), status);
}
int stat64(const char*, struct stat64*) noexcept __attribute__((alias("stat")));

int lstat(const char* path, struct stat* status) noexcept {
  PASS_ON(lstat, path, status);
  return describe(absolute(path), status);
}
int lstat64(const char*, struct stat64*) noexcept __attribute__((alias("lstat")));

int fstat(int fd, struct stat* status) noexcept {
  PASS_ON_FD(fstat, fd, fd, status);
  const auto file = find<OpenFile>(fd);
  return file ? describe(file->inode.get(), status) : status_of(-EBADF);
}
int fstat64(int, struct stat64*) noexcept __attribute__((alias("fstat")));

// Libraries that were built for a glibc before 2.33, such as conda-forge's libstdc++, call these.
// NOLINTBEGIN(bugprone-reserved-identifier)
int __xstat(int /*version*/, const char* path, struct stat* status) noexcept {
  return stat(path, status);
}
int __lxstat(int /*version*/, const char* path, struct stat* status) noexcept {
  return lstat(path, status);
}
int __fxstat(int /*version*/, int fd, struct stat* status) noexcept {
  return fstat(fd, status);
}
// NOLINTEND(bugprone-reserved-identifier)

int access(const char* path, int mode) noexcept {
  PASS_ON(access, path, mode);
  struct stat ignored{};
  return describe(absolute(path), &ignored);
}

int fchmod(int fd, mode_t mode) noexcept {
  PASS_ON(fchmod, fd, mode);
  return 0;
}

char* realpath(const char* path, char* into) noexcept {
  PASS_ON(realpath, path, into);
  if (into) unsupported("realpath() with a buffer");
  return access(path, F_OK) == 0 ? strdup(absolute(path).c_str()) : nullptr;
}

int statvfs(const char* path, struct statvfs* status) noexcept {
  PASS_ON(statvfs, path, status);
  *status = {.f_bsize = kBlock,
             .f_frsize = kBlock,
             .f_blocks = disk().capacity / kBlock,
             .f_bavail = disk().free_bytes() / kBlock};
  return 0;
}

int statfs(const char* path, struct statfs* status) noexcept {
  PASS_ON(statfs, path, status);
  *status = {.f_bsize = kBlock, .f_bavail = disk().free_bytes() / kBlock};
  return 0;
}

int mkdir(const char* path, mode_t mode) noexcept {
  PASS_ON(mkdir, path, mode);
  return status_of(disk().make_directory(absolute(path)));
}

int rename(const char* from, const char* to) noexcept {
  PASS_ON(rename, from, to);
  return status_of(disk().rename(absolute(from), absolute(to)));
}

int unlinkat(int directory, const char* path, int flags) noexcept {
  PASS_ON(unlinkat, directory, path, flags);
  return status_of(disk().remove(absolute(path, directory)));
}

int unlink(const char* path) noexcept {
  return unlinkat(AT_FDCWD, path, 0);
}

int remove(const char* path) noexcept {
  PASS_ON(remove, path);
  return unlink(path);
}

DIR* fdopendir(int fd) {
  PASS_ON(fdopendir, fd);
  const std::string& path = find<OpenFile>(fd)->path;
  return reinterpret_cast<DIR*>(new Listing{fd, disk().list(path)});
}

dirent* readdir(DIR* directory) {
  PASS_ON(readdir, directory);
  Listing& listing = *reinterpret_cast<Listing*>(directory);
  if (listing.names.empty()) return nullptr;
  const std::string name = std::move(listing.names.back());
  listing.names.pop_back();
  listing.entry = {};
  listing.entry.d_type = disk().is_directory(absolute(name.c_str(), listing.fd)) ? DT_DIR : DT_REG;
  name.copy(listing.entry.d_name, sizeof listing.entry.d_name - 1);
  return &listing.entry;
}

int dirfd(DIR* directory) noexcept {
  PASS_ON(dirfd, directory);
  return reinterpret_cast<Listing*>(directory)->fd;
}

int closedir(DIR* directory) {
  PASS_ON(closedir, directory);
  const std::unique_ptr<Listing> listing(reinterpret_cast<Listing*>(directory));
  return close(listing->fd);
}

}  // extern "C"
