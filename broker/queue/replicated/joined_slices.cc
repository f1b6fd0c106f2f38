#include "broker/queue/replicated/joined_slices.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace coney {
namespace {

bool comes_first_backward(const BrowsedMessage& one, const BrowsedMessage& other) {
  return one.place.level == other.place.level ? one.place.position > other.place.position
                                              : one.place.level < other.place.level;
}

class SliceJoiner : public std::enable_shared_from_this<SliceJoiner> {
 public:
  SliceJoiner(SliceSource source, const BrowseCall& call, BrowseThen then)
      : source_(std::move(source)), rest_(call), then_(std::move(then)) {}

  void read() {
    source_(rest_, [self = shared_from_this()](BrowseSlice slice) { self->add(std::move(slice)); });
  }

 private:
  static constexpr unsigned kMostSlices = 64;

  void add(BrowseSlice slice) {
    if (slice.gone || slice.failed) return then_(std::move(slices_ == 0 ? slice : joined_));
    std::uint64_t unreadable = 0;
    if (slice.chunk) slice.messages = messages_of(*slice.chunk, unreadable);
    // A chunk's messages ascend in either direction, also if the queue has unpacked the chunk.
    if (rest_.backward) std::ranges::sort(slice.messages, comes_first_backward);
    const std::uint64_t seen = slice.messages.size() + slice.passed;
    for (BrowsedMessage& each : slice.messages) {
      bytes_ += each.message->size();
      joined_.messages.push_back(std::move(each));
    }
    joined_.passed += slice.passed;
    joined_.next = rest_.from = slice.next;
    if (!slice.next || seen >= rest_.most || bytes_ >= BrowseCall::kMostBytes ||
        ++slices_ == kMostSlices)
      return then_(std::move(joined_));
    rest_.most -= static_cast<std::uint32_t>(seen);
    read();
  }

  const SliceSource source_;
  BrowseCall rest_;
  const BrowseThen then_;
  BrowseSlice joined_;
  std::uint64_t bytes_ = 0;
  unsigned slices_ = 0;
};

}  // namespace

void join_slices(SliceSource source, const BrowseCall& call, BrowseThen then) {
  std::make_shared<SliceJoiner>(std::move(source), call, std::move(then))->read();
}

}  // namespace coney
