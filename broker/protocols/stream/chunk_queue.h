#pragma once
// What a subscription has read from its stream and not delivered yet, and the rules by which that
// becomes chunks. Pure.
//
// A run is one chunk, which the runs that continue it join. Messages of other protocols share a
// chunk if they have arrived in the same millisecond. The stream's last run or message joins no
// chunk, so that its offset is that of the last chunk, as clients are told.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/client/output_buffer.h"
#include "broker/model/amqp10_message/delivered_sections.h"
#include "broker/model/message/stream_message.h"
#include "broker/model/message/stream_run.h"
#include "protocols/stream/chunk.h"

namespace coney::stream_protocol {

class ChunkQueue {
 public:
  struct Delivery {
    std::uint8_t subscription = 0;
    std::uint16_t version = 1;
    std::size_t frame_limit = 0;  // Only a chunk of a single entry may exceed it.
    QueuePosition last_run = 0;   // See StreamExtent.
    // If set, it gets the runs and messages that end in the chunk.
    std::vector<MessageRef>* written = nullptr;
  };

  void add(std::span<const StreamMessage> messages);
  bool empty() const { return messages_.empty(); }
  std::size_t bytes() const { return bytes_; }
  // REQUIRES: !empty(), for both.
  QueuePosition next_offset() const { return messages_.front().first() + taken_.messages; }
  // Appends the Deliver frame of the next chunk.
  DeliverHead write(OutputBuffer& output, const Delivery& delivery, DeliveredSections& sections);

 private:
  class Chunk;
  // A part of a run.
  struct Part {
    std::size_t bytes = 0;
    std::uint32_t entries = 0, messages = 0;
  };

  bool take_run(Chunk& chunk, const StreamRun& run);
  bool take_message(Chunk& chunk, DeliveredSections& sections);
  void pop();

  Fifo<StreamMessage> messages_;
  std::size_t bytes_ = 0;
  Part taken_;  // Of the first run, if that was too large for one frame.
};

}  // namespace coney::stream_protocol
