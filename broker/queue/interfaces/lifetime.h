#pragma once
// Guards callbacks that may come after their owner is gone, because the disk or another queue takes
// longer than the owner lives. Used on the owner's thread.

#include <memory>
#include <utility>

namespace coney {

class Lifetime {
 public:
  // Returns a function that calls `then` unless this object has been destroyed.
  template <typename Then>
  auto guard(Then then) {
    if (!token_) token_ = std::make_shared<char>();
    // NOLINTNEXTLINE(performance-unnecessary-value-param): some callbacks take the answer over.
    return [token = std::weak_ptr<const void>(token_), then = std::move(then)](auto answer) {
      if (!token.expired()) then(std::move(answer));
    };
  }

 private:
  std::shared_ptr<const void> token_;
};

}  // namespace coney
