#pragma once
// The way of other threads to the management's: what they post runs there in order, or not at all
// once it is closed. What takes long comes in steps, with others' turns in between. Made by
// make_shared.

#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <utility>

namespace boost::asio {
class io_context;
}

namespace coney::management {

class Mailbox : public std::enable_shared_from_this<Mailbox> {
 public:
  // Called until it returns false; what was posted later waits for that.
  using Steps = std::function<bool()>;

  // The io_context is the management's thread.
  explicit Mailbox(boost::asio::io_context& io) : io_(&io) {}

  // Any thread.
  void post(std::function<void()> what);
  void post_steps(Steps steps);

  // Returns a function that any thread may call, copy and destroy at any time. Each call posts
  // `then` with the arguments. `then` itself stays in the mailbox, because it usually owns a
  // suspended request: destroying that needs the management's thread and a living io_context.
  // REQUIRES: the management's thread.
  template <typename... Arguments>
  std::function<void(Arguments...)> way_back(std::function<void(Arguments...)> then) {
    auto kept = std::make_shared<decltype(then)>(std::move(then));
    return [ticket = keep(kept), call = kept.get()](Arguments... arguments) {
      auto bound = [call, ... arguments = std::move(arguments)]() mutable {
        (*call)(std::move(arguments)...);
      };
      // Shared, because a std::function must be copyable and an argument need not be.
      ticket->post([shared = std::make_shared<decltype(bound)>(std::move(bound))] { (*shared)(); });
    };
  }

  // Nothing runs from now on but what is running.
  void close();
  // Lets go of what has not run, and of what way_back() keeps. REQUIRES: the thread has ended.
  void clear();

 private:
  // Keeps the object until the last copy of the returned pointer to this mailbox is gone and
  // everything that was posted before has run.
  std::shared_ptr<Mailbox> keep(std::shared_ptr<void> object);
  void run();
  bool run_one();
  void call_again();  // REQUIRES: mutex_ is held

  std::mutex mutex_;
  boost::asio::io_context* io_;
  std::deque<Steps> waiting_;
  Steps current_;                          // taken from them, the management thread's
  bool running_ = false;                   // run() is called, or will be
  std::list<std::shared_ptr<void>> kept_;  // the management thread's
};

}  // namespace coney::management
