// The reads of a stream: consumers that collect one batch, and then end.

#include <cassert>
#include <utility>

#include "broker/model/message/stream_run.h"
#include "broker/queue/stream/stream_core.h"

namespace coney {
namespace {

// No subscription has a key without a valid connection.
ConsumerKey key_of_read(ReadNumber number) {
  return {.connection = {.slot = static_cast<std::uint32_t>(number >> 32)},
          .number = static_cast<ConsumerNumber>(number)};
}

}  // namespace

StreamExtent StreamCore::extent() const {
  const QueuePosition first = std::min(begin(), committed_);
  if (committed_ <= tail_first()) return {first, committed_, std::max(first, last_sealed_)};
  const std::size_t behind = tail_.find(committed_);
  return {first, committed_, behind == 0 ? first : tail_.messages[behind - 1].first()};
}

void StreamCore::read(ReadNumber number, const StreamReading& reading, std::uint32_t most_bytes,
                      std::uint64_t now) {
  const ConsumerKey key = key_of_read(number);
  subscribe(key, {}, reading, now);
  Consumer& consumer = consumers_.at(key);
  consumer.read = std::make_unique<Read>(Read{number, most_bytes});
  ++reads_;
  resume(key);
}

bool StreamCore::collect(Consumer& consumer, const StreamPage& page) {
  Read& read = *consumer.read;
  for (std::size_t at = page.find(consumer.next); at != page.messages.size(); ++at) {
    const StreamMessage& each = page.messages[at];
    if (each.offset >= committed_ || read.is_full()) return false;
    if (consumer.scans()) {
      if (!may_scan(consumer)) return false;
      sink_.count_scan(work_of_look(consumer.filter));
    }
    consumer.next = each.offset + 1;
    if (!consumer.wants(each) || StreamRun::is_gap(*each.message)) continue;
    read.bytes += each.message->size();
    read.entries.push_back(each);
  }
  return true;
}

// A look does not wait for messages to come.
void StreamCore::end_read_if_due(Consumer& consumer) {
  Read& read = *consumer.read;
  const bool has_seen_all = consumer.placed && consumer.next >= committed_;
  if (read.entries.empty() && !(read.only_looks() && has_seen_all)) return;
  if (std::exchange(read.is_due, true)) return;
  due_reads_.push_back(read.number);
  sink_.read_is_due();
}

std::optional<StreamAnswer> StreamCore::end_read(ReadNumber number) {
  auto ended = consumers_.extract(key_of_read(number));
  assert(ended);
  --reads_;
  Consumer& consumer = ended.mapped();
  Read& read = *consumer.read;
  if (!read.only_looks()) return StreamAnswer{extent(), std::move(read.entries), consumer.next};
  if (!read.is_due) return std::nullopt;
  if (end_ == 0) return StreamAnswer{extent(), {}, sink_.initial_offset()};
  if (read.entries.empty()) return StreamAnswer{extent(), {}, std::min(consumer.next, end_)};
  return StreamAnswer{extent(), {}, read.entries.front().first(), read.entries.front().time};
}

}  // namespace coney
