// The contents of files. The functions whose names end in 64 are the same as the others.

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>

#include "tests/sim/libc/calls.h"

using namespace coney::sim::os;

namespace {

template <typename Operation>
long with_file(int fd, const Operation& operation) {
  const auto file = find<OpenFile>(fd);
  return file && file->inode ? operation(file->disk, *file->inode) : -EBADF;
}

long write_at(int fd, off_t offset, std::string_view bytes) {
  return result_of(with_file(fd, [&](Disk& disk, Inode& file) {
    return disk.write(file, static_cast<std::uint64_t>(offset), bytes);
  }));
}

int sync_file(int fd) {
  const auto file = find<OpenFile>(fd);
  if (!file) return status_of(-EBADF);
  return status_of(file->inode ? file->disk.sync(*file->inode)
                               : file->disk.sync_directory(file->path));
}

}  // namespace

extern "C" {

ssize_t pread(int fd, void* into, size_t size, off_t offset) {
  PASS_ON(pread, fd, into, size, offset);
  return result_of(with_file(fd, [&](Disk& disk, Inode& file) {
    return disk.read(file, static_cast<std::uint64_t>(offset), {static_cast<char*>(into), size});
  }));
}
ssize_t pread64(int, void*, size_t, off64_t) __attribute__((alias("pread")));

ssize_t pwrite(int fd, const void* bytes, size_t size, off_t offset) {
  PASS_ON(pwrite, fd, bytes, size, offset);
  return write_at(fd, offset, {static_cast<const char*>(bytes), size});
}
ssize_t pwrite64(int, const void*, size_t, off64_t) __attribute__((alias("pwrite")));

ssize_t pwritev(int fd, const iovec* pieces, int count, off_t offset) {
  PASS_ON(pwritev, fd, pieces, count, offset);
  std::string bytes;
  for (const iovec& piece : std::span(pieces, static_cast<std::size_t>(count))) {
    bytes.append(static_cast<const char*>(piece.iov_base), piece.iov_len);
  }
  return write_at(fd, offset, bytes);
}

int fsync(int fd) {
  PASS_ON(fsync, fd);
  return sync_file(fd);
}

int fdatasync(int fd) {
  PASS_ON(fdatasync, fd);
  return sync_file(fd);
}

// It promises nothing, so it does nothing.
int sync_file_range(int fd, off64_t offset, off64_t size, unsigned flags) {
  PASS_ON(sync_file_range, fd, offset, size, flags);
  return 0;
}

int ftruncate(int fd, off_t size) noexcept {
  PASS_ON(ftruncate, fd, size);
  return status_of(with_file(fd, [&](Disk& disk, Inode& file) {
    return disk.resize(file, static_cast<std::uint64_t>(size));
  }));
}
int ftruncate64(int, off64_t) noexcept __attribute__((alias("ftruncate")));

int posix_fallocate(int fd, off_t offset, off_t size) {
  PASS_ON(posix_fallocate, fd, offset, size);
  return static_cast<int>(-with_file(fd, [&](Disk& disk, Inode& file) {
    return disk.resize(file, std::max(file.cached.size, static_cast<std::uint64_t>(offset + size)));
  }));
}

int flock(int fd, int operation) noexcept {
  PASS_ON(flock, fd, operation);
  if (operation != (LOCK_EX | LOCK_NB)) unsupported("this kind of file lock");
  return status_of(with_file(fd, [fd](Disk&, Inode& file) {
    if (file.lock_holder) return -EWOULDBLOCK;
    file.lock_holder = this_process().find(fd).get();
    return 0;
  }));
}

// Only SQLite maps a file: the index of its log, which it builds anew when it opens a database.
void* mmap(void* address, size_t size, int protection, int flags, int fd, off_t offset) noexcept {
  PASS_ON_IF(fd < 0 || !is_simulated(), mmap, address, size, protection, flags, fd, offset);
  return mmap(address, size, protection, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
}
void* mmap64(void*, size_t, int, int, int, off64_t) noexcept __attribute__((alias("mmap")));

}  // extern "C"
