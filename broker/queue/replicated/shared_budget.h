#pragma once
// Bytes that the replicas of one shard take from a common limit. Used on the shard's thread.

#include <cstddef>
#include <functional>
#include <list>
#include <optional>

namespace coney {

class SharedBudget {
  using Line = std::list<std::function<void()>>;

 public:
  // One replica's part. The budget must outlive it.
  class Share {
   public:
    explicit Share(SharedBudget& budget) : budget_(budget) {}
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;
    ~Share() { give_up(); }

    std::size_t of_others() const { return budget_.used_ - bytes_; }
    void set(std::size_t bytes);
    // Adds the bytes if less than `limit` is in use and no share has waited longer. Otherwise this
    // share waits, and `wake` is called when it should try again. `wake` must not call back.
    bool take(std::size_t bytes, std::size_t limit, std::function<void()> wake);
    void stop_waiting();
    void give_up();

   private:
    SharedBudget& budget_;
    std::size_t bytes_ = 0;
    std::optional<Line::iterator> place_;
  };

 private:
  void wake_first() const {
    if (!line_.empty()) line_.front()();
  }

  std::size_t used_ = 0;
  Line line_;
};

}  // namespace coney
