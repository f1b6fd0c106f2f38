#include "mgmt-ui/features/streams/arrival_times.h"

#include <memory>
#include <set>

namespace coney::management {
namespace {

class ArrivalSearch : public std::enable_shared_from_this<ArrivalSearch> {
 public:
  ArrivalSearch(Services& services, QueueId stream, std::vector<std::uint64_t> offsets,
                std::function<void(const ArrivalTimes&)> then)
      : services_(services), stream_(stream), offsets_(std::move(offsets)), then_(std::move(then)) {
    std::set<std::uint64_t> seen;
    std::erase_if(offsets_, [&seen](std::uint64_t offset) { return !seen.insert(offset).second; });
  }

  void start() {
    services_.run_after(kPatience, [self = shared_from_this()] { self->finish(); });
    for (int lane = 0; lane != kAtOnce; ++lane) ask_next();
  }

 private:
  static constexpr std::chrono::milliseconds kPatience{2000};
  static constexpr int kAtOnce = 4;

  void ask_next() {
    if (answered_ == offsets_.size()) return finish();
    if (!then_ || asked_ == offsets_.size()) return;
    const std::uint64_t offset = offsets_[asked_++];
    services_.ask(stream_, StreamCall{FindStart{{StreamStart::Kind::kOffset, offset}}},
                  [self = shared_from_this(), offset](const QueueAnswer& answer) {
                    self->take(offset, answer);
                  });
  }

  void take(std::uint64_t offset, const QueueAnswer& answer) {
    ++answered_;
    if (answer.stream && answer.stream->time != 0) times_[offset] = answer.stream->time;
    ask_next();
  }

  void finish() {
    if (const auto then = std::exchange(then_, nullptr)) then(times_);
  }

  Services& services_;
  const QueueId stream_;
  std::vector<std::uint64_t> offsets_;
  std::function<void(const ArrivalTimes&)> then_;
  std::size_t asked_ = 0, answered_ = 0;
  ArrivalTimes times_;
};

}  // namespace

void find_arrival_times(Services& services, QueueId stream, std::vector<std::uint64_t> offsets,
                        std::function<void(const ArrivalTimes&)> then) {
  std::make_shared<ArrivalSearch>(services, stream, std::move(offsets), std::move(then))->start();
}

}  // namespace coney::management
