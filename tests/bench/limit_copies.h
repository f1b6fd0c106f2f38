#pragma once
// The least that a replicated confirm costs: the messages are synced in one file of the limit
// program, and sent over encrypted links to threads that sync them in files of their own. There is
// no Raft, no checksum and no record of acknowledgements. A failure ends the program.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace bench {

class LimitCopies {
 public:
  // The threads are never joined, so the object has to live until the process ends.
  LimitCopies(const std::string& directory, unsigned count);

  void append(std::string_view bytes) { batch_.append(bytes); }
  std::uint64_t submit();     // Returns how many bytes have been appended in all.
  std::uint64_t committed();  // Returns how many of them a majority has synced.
  // An eventfd that is written whenever committed() grows.
  int news() const { return news_; }

 private:
  using Batches = std::vector<std::shared_ptr<const std::string>>;
  using Store = std::function<void(const Batches& batches, std::uint64_t bytes)>;
  struct Copy {
    Batches waiting;
    std::uint64_t synced = 0;
  };

  [[noreturn]] void keep(Copy& copy, const Store& store);
  bool count_votes();  // Returns whether committed_ has grown.

  const int news_;
  std::string batch_;
  std::uint64_t submitted_ = 0;
  std::mutex mutex_;
  std::condition_variable has_batches_;
  std::vector<Copy> copies_;     // guarded by mutex_
  std::uint64_t committed_ = 0;  // guarded by mutex_
};

}  // namespace bench
