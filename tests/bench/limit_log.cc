#include "tests/bench/limit_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>

#include "tests/bench/failure.h"

namespace bench {
namespace {

constexpr std::size_t kLogBytes = std::size_t{32} << 20, kLogPiece = std::size_t{1} << 20,
                      kLogPage = 4096;

std::size_t whole_pages(std::size_t bytes) {
  return (bytes + kLogPage - 1) / kLogPage * kLogPage;
}

}  // namespace

LimitLog::LimitLog(const std::string& directory)
    : file_(::open(directory.c_str(), O_TMPFILE | O_WRONLY, 0600)) {
  if (file_ < 0) throw Failure("cannot make a file in {}: {}", directory, std::strerror(errno));
  ::fcntl(file_, F_SETFL, O_DIRECT);
  while (end_ < kLogBytes) {
    grow(kLogPiece);
    sync();
  }
}

LimitLog::~LimitLog() {
  ::close(file_);
}

char* LimitLog::first_page() {
  const auto address = reinterpret_cast<std::uintptr_t>(buffer_.data());
  return buffer_.data() + (whole_pages(address) - address);
}

char* LimitLog::grow(std::size_t count) {
  if (const std::size_t needed = unwritten_ + count + 2 * kLogPage; needed > buffer_.size()) {
    const std::string kept(first_page(), unwritten_);
    buffer_.resize(2 * needed);
    kept.copy(first_page(), unwritten_);
  }
  unwritten_ += count;
  return first_page() + unwritten_ - count;
}

void LimitLog::sync() {
  if (unwritten_ == 0) return;
  const std::size_t size = whole_pages(unwritten_);
  if (end_ + size > kLogBytes) end_ = 0;
  const ssize_t written = ::pwrite(file_, first_page(), size, static_cast<off_t>(end_));
  if (written != static_cast<ssize_t>(size) || ::fdatasync(file_) != 0) {
    throw Failure("cannot write the log: {}", std::strerror(errno));
  }
  end_ += size;
  unwritten_ = 0;
}

}  // namespace bench
