#include "broker/protocols/stream/chunk_queue.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <cassert>

#include "protocols/stream/entry.h"

namespace coney::stream_protocol {

// A chunk while it is written. Its head is filled in at the end.
class ChunkQueue::Chunk {
 public:
  Chunk(OutputBuffer& output, const DeliverHead& head, std::size_t frame_limit)
      : output_(output), head_(head) {
    constexpr std::size_t kLargestFrame = std::size_t{1} << 20;
    const std::size_t size = head.size_on_wire();
    room_ = std::clamp(frame_limit, size, kLargestFrame) - size;
    place_of_head_ = output.reserve(size);
    output.commit(size);
  }

  const DeliverHead& head() const { return head_; }
  bool empty() const { return head_.entries == 0; }
  bool fits(std::size_t bytes, std::size_t entries) const {
    return head_.size + bytes <= room_ && head_.entries + entries <= UINT16_MAX;
  }
  void count(std::uint32_t entries, std::uint32_t messages) {
    head_.entries = static_cast<std::uint16_t>(head_.entries + entries);
    head_.messages += messages;
  }
  void copy(std::string_view bytes) {
    check(bytes);
    output_.append(bytes);
  }
  void add(const MessageRef& owner, std::string_view bytes,
           std::optional<StreamRun::Checksums> known = {}) {
    if (known && known->before == head_.crc) {
      head_.crc = known->after;
      head_.size += static_cast<std::uint32_t>(bytes.size());
    } else {
      check(bytes);
    }
    bytes.size() < OutputBuffer::kReferenceFrom ? output_.append(bytes)
                                                : output_.append_reference(owner, bytes);
  }
  const DeliverHead& finish() {
    store_deliver_head(place_of_head_, head_);
    return head_;
  }

 private:
  void check(std::string_view bytes) {
    if (bytes.empty()) return;
    head_.crc = crc32_gzip_refl(head_.crc, reinterpret_cast<const unsigned char*>(bytes.data()),
                                bytes.size());
    head_.size += static_cast<std::uint32_t>(bytes.size());
  }

  OutputBuffer& output_;
  DeliverHead head_;
  char* place_of_head_;
  std::size_t room_;  // For entries.
};

void ChunkQueue::add(std::span<const StreamMessage> messages) {
  for (const StreamMessage& each : messages) {
    bytes_ += each.message->size();
    messages_.push_back(each);
  }
}

void ChunkQueue::pop() {
  bytes_ -= messages_.front().message->size();
  messages_.pop_front();
  taken_ = {};
}

DeliverHead ChunkQueue::write(OutputBuffer& output, const Delivery& delivery,
                              DeliveredSections& sections) {
  assert(!empty());
  DeliverHead head{.subscription = delivery.subscription,
                   .time = messages_.front().time,
                   .first_offset = next_offset()};
  if (delivery.version == 2) head.committed_chunk = std::max(delivery.last_run, head.first_offset);
  std::optional<StreamRun> run = StreamRun::of(*messages_.front().message);
  if (run && run->publisher)
    head.trailer_size = DeliverHead::trailer_size_for(run->publisher->name);
  Chunk chunk(output, head, delivery.frame_limit);
  const bool is_of_runs = run.has_value();
  while (run ? take_run(chunk, *run) : take_message(chunk, sections)) {
    if (delivery.written) [[unlikely]]
      delivery.written->push_back(messages_.front().message);
    pop();
    if (empty()) break;
    const StreamMessage& next = messages_.front();
    run = StreamRun::of(*next.message);
    const bool belongs = is_of_runs ? run && run->continues : !run && next.time == head.time;
    const bool follows = next.first() == head.first_offset + chunk.head().messages;
    if (!belongs || !follows || next.first() == delivery.last_run) break;
  }
  return chunk.finish();
}

// Returns whether the chunk has got the end of the first run.
bool ChunkQueue::take_run(Chunk& chunk, const StreamRun& run) {
  const MessageRef& message = messages_.front().message;
  const std::string_view rest = message->body().substr(taken_.bytes);
  Part part{rest.size(), run.entries - taken_.entries, run.messages - taken_.messages};
  if (!chunk.fits(part.bytes, part.entries)) {
    if (!chunk.empty()) return false;
    Part fitting;
    std::string_view unseen = rest;
    while (const std::optional<Entry> entry = take_entry(unseen)) {
      fitting = {rest.size() - unseen.size(), fitting.entries + 1,
                 fitting.messages + entry->messages};
      if (fitting.entries != 1 && !chunk.fits(fitting.bytes, fitting.entries)) break;
      part = fitting;
    }
  }
  chunk.add(message, rest.substr(0, part.bytes),
            part.bytes == message->body().size() ? run.checksums : std::nullopt);
  chunk.count(part.entries, part.messages);
  taken_ = {taken_.bytes + part.bytes, taken_.entries + part.entries,
            taken_.messages + part.messages};
  return part.bytes == rest.size();
}

// Returns false if the chunk has no room for the first message.
bool ChunkQueue::take_message(Chunk& chunk, DeliveredSections& sections) {
  const MessageRef& message = messages_.front().message;
  sections.take(*message, {});
  const std::size_t size =
      sections.front().size() + sections.body().size() + sections.back().size();
  char head[4];
  if (!chunk.empty() && !chunk.fits(sizeof head + size, 1)) return false;
  amqp::wire::store(head, static_cast<std::uint32_t>(size));
  chunk.copy({head, sizeof head});
  chunk.copy(sections.front());
  chunk.add(message, sections.body());
  chunk.copy(sections.back());
  chunk.count(1, 1);
  return true;
}

}  // namespace coney::stream_protocol
