#include "broker/queue/stream/run_pages.h"

#include "broker/model/amqp10_message/run_messages.h"

namespace coney {

StreamPagePtr RunPages::unpack(const StreamMessage& run) const {
  constexpr std::uint64_t kWorkPerMessage = 200;
  // No chunk has a number with the highest bit.
  const ChunkNumber number{std::uint64_t{1} << 63 | run.offset};
  if (StreamPagePtr page = pages_.find(id_, number)) return page;
  host_.count_scan(kWorkPerMessage * run.count() + unpacked_size(*run.message));
  auto page = std::make_shared<StreamPage>();
  QueuePosition offset = run.first();
  for (MessageRef& message : messages_in_run(*run.message, record_->name, host_.config())) {
    if (message && offset <= run.offset)
      page->messages.push_back({offset, run.time, std::move(message)});
    ++offset;
  }
  if (pages_.times_forgotten() <= caches_until_) pages_.put(id_, number, page);
  return page;
}

std::uint64_t RunPages::unpacked_size(const Message& run) const {
  return unpacked_size_of(run, host_.config());
}

}  // namespace coney
