#pragma once
// The least that a confirm costs on a disk: one write and one fdatasync, in a file that has its
// space already and is written round and round. It has no name, and nobody reads it. Like Coney's
// log, it bypasses the page cache where the file system allows that.

#include <string>
#include <string_view>

namespace bench {

class LimitLog {
 public:
  explicit LimitLog(const std::string& directory);  // throws Failure, as does sync()
  ~LimitLog();
  LimitLog(const LimitLog&) = delete;
  LimitLog& operator=(const LimitLog&) = delete;

  void append(std::string_view bytes) { bytes.copy(grow(bytes.size()), bytes.size()); }
  char* grow(std::size_t count);  // Appends `count` bytes, which the caller fills in.
  void sync();

 private:
  char* first_page();

  const int file_;
  std::size_t end_ = 0;
  std::string buffer_;  // The unwritten bytes begin at first_page().
  std::size_t unwritten_ = 0;
};

}  // namespace bench
