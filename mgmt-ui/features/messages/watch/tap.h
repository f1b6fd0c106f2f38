#pragma once
// Records the steps of matching messages for the running watches. Used by the thread that owns the
// catalog.

#include <vector>

#include "broker/model/trace/message_tap.h"
#include "mgmt-ui/features/messages/watch/watch.h"

namespace coney::management::watch {

class Tap final : public MessageTap {
 public:
  using Clock = Recording::Clock;
  // When the watches have taken so much of a second, they skip the rest of it.
  static constexpr std::chrono::milliseconds kShareOfSecond{500};

  // The catalog and the configuration outlive it.
  Tap(const Catalog& catalog, const Config& config, std::vector<WatchPtr> watches,
      std::function<Clock::time_point()> now = Clock::now)
      : catalog_(catalog), config_(config), watches_(std::move(watches)), now_(std::move(now)) {}

  void see(const MessageStep& step, std::span<const MessageRef> messages) override;
  void miss(const MessageStep& step) override;

 private:
  void look_at(Watch& watch, const MessageStep& step, const MessageRef& message);
  void record(Watch& watch, const MessageStep& step, const MessageRef& message);

  const Catalog& catalog_;
  const Config& config_;
  const std::vector<WatchPtr> watches_;
  const std::function<Clock::time_point()> now_;
  Clock::time_point second_ends_at_{};
  Clock::duration spent_{};  // In this second.
};

}  // namespace coney::management::watch
