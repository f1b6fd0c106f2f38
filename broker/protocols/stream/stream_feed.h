#pragma once
// The messages of one subscription. It reads batches from the stream ahead of the client, and
// delivers a chunk for each credit while the output has room. Used on the connection's shard.

#include <cstdint>
#include <optional>

#include "broker/client/channel_stats.h"
#include "broker/protocols/stream/background_calls.h"
#include "broker/protocols/stream/chunk_queue.h"
#include "broker/protocols/stream/stream_uses.h"
#include "broker/protocols/stream/wire.h"

namespace coney::stream_protocol {

// What the feeds of one connection share.
struct FeedContext {
  ClientConnection& connection;
  Wire& wire;
  BackgroundCalls& calls;
  ChannelStats& stats;
  DeliveredSections sections;
  std::uint16_t deliver_version = 1;
  std::size_t feeds = 0;
  std::size_t bytes = 0;  // That all feeds have read and not delivered.
};

class StreamFeed {
 public:
  // `context` and `use` outlive it. It reads nothing before it has begun.
  StreamFeed(FeedContext& context, std::uint8_t subscription, QueueId stream, const StreamUse& use,
             StreamFilter filter);
  StreamFeed(const StreamFeed&) = delete;
  StreamFeed& operator=(const StreamFeed&) = delete;
  ~StreamFeed();

  // REQUIRES: !has_begun(), for both. `found` is the stream's answer to FindStart.
  void begin(const StreamAnswer& found);
  void begin(StreamStart start);
  bool has_begun() const { return has_begun_; }
  // Forgets what it has read, and keeps its credit.
  void stop();

  void add_credit(std::uint16_t chunks);
  // Returns false if it has no chunk, no credit or no room, or is about to end. ask() has to
  // follow.
  bool deliver_chunk();
  // Calls the stream if something is to be asked.
  void ask();
  // Repeats a call that has failed.
  void tick();

  // Returns the number of messages that were delivered since the last call.
  std::uint64_t take_count() { return consumed_ - std::exchange(counted_, consumed_); }
  void describe(StreamSubscriptionState& state) const;

 private:
  std::size_t batch_bytes() const;
  bool may_deliver();
  bool wants_batch();
  void take(const QueueAnswer& answer);
  void serve();

  FeedContext& context_;
  const std::uint8_t subscription_;
  const QueueId stream_;
  const StreamUse& use_;
  const StreamFilter filter_;
  std::size_t filter_bytes_ = 0;

  bool has_begun_ = false;
  std::optional<StreamStart> sought_;  // Is set until the stream has said where that is.
  BackgroundCalls::Number call_ = 0;
  bool has_failed_ = false;  // The last call has, and the next one waits for a tick.
  QueuePosition next_ = 0;   // Behind what has been read.
  StreamExtent extent_;
  ChunkQueue chunks_;
  std::uint32_t credit_ = 0;

  std::uint64_t consumed_ = 0, counted_ = 0;
  QueuePosition last_chunk_ = 0;
};

}  // namespace coney::stream_protocol
