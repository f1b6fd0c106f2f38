#include "tests/bench/limit_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "tests/bench/failure.h"

namespace bench {
namespace {

constexpr std::size_t kLogBytes = std::size_t{32} << 20, kLogPiece = std::size_t{64} << 10,
                      kLogPage = 4096;

}  // namespace

LimitLog::LimitLog(const std::string& directory)
    : file_(::open(directory.c_str(), O_TMPFILE | O_WRONLY, 0600)) {
  if (file_ < 0) throw Failure("cannot make a file in {}: {}", directory, std::strerror(errno));
  while (end_ < kLogBytes) {
    unwritten_.resize(kLogPiece);
    sync();
  }
}

LimitLog::~LimitLog() {
  ::close(file_);
}

void LimitLog::sync() {
  if (unwritten_.empty()) return;
  unwritten_.resize((unwritten_.size() + kLogPage - 1) / kLogPage * kLogPage);
  if (end_ + unwritten_.size() > kLogBytes) end_ = 0;
  const ssize_t written =
      ::pwrite(file_, unwritten_.data(), unwritten_.size(), static_cast<off_t>(end_));
  if (written != std::ssize(unwritten_) || ::fdatasync(file_) != 0) {
    throw Failure("cannot write the log: {}", std::strerror(errno));
  }
  end_ += unwritten_.size();
  unwritten_.clear();
}

}  // namespace bench
