#pragma once
// The least that a confirm costs on a disk: one write and one fdatasync, in a file that has its
// space already and is written round and round. It has no name, and nobody reads it.

#include <string>
#include <string_view>

namespace bench {

class LimitLog {
 public:
  explicit LimitLog(const std::string& directory);  // throws Failure, as does sync()
  ~LimitLog();
  LimitLog(const LimitLog&) = delete;
  LimitLog& operator=(const LimitLog&) = delete;

  void append(std::string_view bytes) { unwritten_.append(bytes); }
  void sync();

 private:
  const int file_;
  std::size_t end_ = 0;
  std::string unwritten_;
};

}  // namespace bench
