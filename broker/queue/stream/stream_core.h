#pragma once
// What a stream is, without threads, clock or I/O: messages under offsets that never change, in
// chunks and a tail that still grows, and consumers that each read them at their own place. Nothing
// that a consumer does takes a message away; retention does, whole chunks from the front.
//
// Messages are delivered once they are committed: what a consumer has seen at an offset is there
// under this offset after any crash. The core knows of a chunk what stands in it, not the messages:
// it asks the sink for them as pages, which may come later. Runs on the stream's shard only.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/ids.h"
#include "broker/base/link_credit.h"
#include "broker/model/arguments/stream_reading.h"
#include "broker/model/filter/message_filter.h"
#include "broker/queue/core/queue_core.h"
#include "broker/queue/interfaces/stream_call.h"
#include "broker/queue/paging/queue_pages.h"
#include "broker/queue/stream/filter_summary.h"
#include "broker/queue/stream/stream_page.h"

namespace coney {

// Carries out what the core decides. Called from inside the core's methods: it must not call back.
class StreamSink {
 public:
  virtual ~StreamSink() = default;
  // May `consumer` be sent a message now? False pauses it until StreamCore::resume.
  virtual bool admit(const ConsumerOptions& consumer) = 0;
  virtual void deliver(const ConsumerKey& key, const ConsumerOptions& consumer,
                       QueuePosition offset, const MessageRef& message) = 0;
  // The messages of a chunk. Null: it will be told to StreamCore::page_arrived() or page_lost().
  virtual StreamPagePtr page(ChunkNumber number) = 0;
  // The chunk will be needed soon.
  virtual void read_ahead(ChunkNumber number) = 0;

  // ---- for consumers with link credit ----
  virtual void notify(const ConsumerKey& /*key*/, const LinkNotice& /*notice*/) {}
  // False while the stream may lack confirmed messages. StreamCore::answer_questions() follows.
  virtual bool may_answer() { return true; }
  // Whether filters may do more work now. If they may not, scan_later() asks for one call of
  // StreamCore::scan().
  virtual bool may_scan() { return true; }
  virtual void count_scan(std::uint64_t /*work*/) {}
  virtual void scan_later() {}
  virtual std::uint64_t wall_time() { return 0; }

  // ---- for runs and reads ----
  // The messages of a StreamRun, for a consumer. The sink counts this as work of a scan.
  virtual StreamPagePtr unpack(const StreamMessage& /*run*/) {
    return std::make_shared<StreamPage>();
  }
  // Asks for StreamCore::take_due_reads().
  virtual void read_is_due() {}
  // The offset that the first message will get.
  virtual QueuePosition initial_offset() const { return 0; }
};

using ReadNumber = std::uint64_t;

// A chunk of a stream has so many bytes, unless x-stream-max-segment-size-bytes asks for less.
inline constexpr std::size_t kStreamChunkBytes = kChunkTargetBytes - 4096;

struct StreamLimits {
  std::optional<std::uint64_t> most_bytes{};
  std::optional<std::uint64_t> max_age{};  // ms
  std::size_t chunk_bytes = kStreamChunkBytes;

  bool operator==(const StreamLimits&) const = default;
};

class StreamCore {
 public:
  // A part of the tail that has become a chunk.
  struct Sealed {
    ChunkNumber number{};
    StreamPagePtr page;
  };
  struct Dropped {
    ChunkNumber number{};
    PositionRange positions;
  };

  explicit StreamCore(StreamSink& sink) : sink_(sink) {}
  StreamCore(const StreamCore&) = delete;
  StreamCore& operator=(const StreamCore&) = delete;

  // Messages that are there stand in [begin(), end()).
  QueuePosition begin() const;
  QueuePosition end() const { return end_; }
  QueuePosition committed() const { return committed_; }
  std::uint64_t count() const { return count_; }
  // Those of them that may be delivered.
  std::uint64_t readable() const { return count_ - std::min(count_, end_ - committed_); }
  std::uint64_t bytes() const { return chunk_bytes_ + tail_bytes_; }
  std::uint64_t tail_bytes() const { return tail_bytes_; }
  std::size_t chunk_count() const { return chunks_.size(); }
  // Milliseconds since 1970, of the oldest message; 0: there is none, or it has not been seen since
  // the start.
  std::uint64_t first_time() const;
  std::uint32_t consumer_count() const {
    return static_cast<std::uint32_t>(consumers_.size() - reads_);
  }
  StreamExtent extent() const;
  StreamTracking& tracking() { return tracking_; }
  const StreamTracking& tracking() const { return tracking_; }

  // ---- in ----
  // The time of a message that arrives at `now`, behind one with the time `last` (ms since 1970).
  // Times fall only if the clock has been set back by more than a second.
  static std::uint64_t time_after(std::uint64_t last, std::uint64_t now) {
    return now + kClockTolerance < last ? now : std::max(last, now);
  }
  // Returns its offset.
  QueuePosition append(MessageRef message, std::uint64_t time, std::uint32_t further = 0);
  // The message has its offset already. REQUIRES: it is not below end().
  void place(StreamMessage message);
  std::uint64_t last_time() const { return last_time_; }
  // Everything in front of `end` may be delivered. Never goes back.
  void commit(QueuePosition end);

  // ---- the tail ----
  const StreamPage& tail() const { return tail_; }
  bool tail_is_full(std::size_t chunk_bytes) const {
    return tail_bytes_ >= chunk_bytes || tail_.messages.size() >= kChunkTargetMessages;
  }
  // Makes a chunk of what stands in the tail in front of `end`, one's worth at most. nullopt: there
  // is nothing.
  std::optional<Sealed> seal(std::size_t chunk_bytes, QueuePosition end = UINT64_MAX);
  // What the chunk takes on disk, once that is known.
  void set_bytes(ChunkNumber number, std::uint64_t bytes);
  // What a placeholder has after its repair. Placeholders divide the offsets without regard to
  // runs, so a run may begin in the placeholders before it, which then count as lost.
  void set_repaired(ChunkNumber number, PositionRange positions, std::uint32_t count);

  // ---- looking at it ----
  struct ChunkPlace {
    ChunkNumber number{};
    PositionRange positions;
    bool lost = false;
  };
  // The first chunk that ends at the offset or behind it, the last one that begins in front of it.
  std::optional<ChunkPlace> chunk_at_or_behind(QueuePosition offset) const;
  std::optional<ChunkPlace> chunk_before(QueuePosition offset) const;
  // REQUIRES: the stream has this chunk.
  PositionRange positions_of(ChunkNumber number) { return find(number)->positions; }

  // ---- consumers ----
  // REQUIRES: no consumer with this key. It gets nothing before the first resume(). Returns the
  // offset where it begins; nullopt: pages have to be seen first.
  std::optional<QueuePosition> subscribe(const ConsumerKey& key, const ConsumerOptions& options,
                                         const StreamReading& reading, std::uint64_t now = 0);
  // False when there is no such consumer.
  bool cancel(const ConsumerKey& key);
  void resume(const ConsumerKey& key);
  // It has settled so many, in whatever way.
  void credit(const ConsumerKey& key, std::uint64_t count);
  std::vector<ConsumerKey> consumers() const;
  std::vector<QueueCore::Subscription> subscriptions() const;

  // ---- consumers with link credit ----
  // Follows subscribe(). `selector` is made of StreamReading::expression, and may be null.
  // REQUIRES: the options have link credit.
  void begin_link(const ConsumerKey& key, const LinkCredit& link,
                  std::unique_ptr<MessageFilter> selector, QueuePosition confirmed_end);
  // A drain waits for the messages in front of `confirmed_end`. This delivers nothing, so the sink
  // may call it. use_grants() has to follow.
  void grant(const ConsumerKey& key, const LinkGrant& grant, QueuePosition confirmed_end);
  void use_grants();
  void answer_questions();
  bool has_questions() const {
    return std::ranges::any_of(consumers_,
                               [](const auto& each) { return each.second.link.is_asked(); });
  }
  // The consumers whose filters were interrupted go on, in turns.
  void scan();

  // ---- reads: stream_core_reads.cc ----
  // The consumer has subscribed as a StreamReader.
  bool is_reader(const ConsumerKey& key) const;
  // Begins a ReadEntries, or a FindStart if `most_bytes` is 0. Each number is used once.
  void read(ReadNumber number, const StreamReading& reading, std::uint32_t most_bytes,
            std::uint64_t now);
  // The reads that have become due since the last call. Some may have been ended meanwhile.
  std::vector<ReadNumber> take_due_reads() { return std::exchange(due_reads_, {}); }
  // Returns what the read has found so far, or nullopt for a FindStart that is not due.
  std::optional<StreamAnswer> end_read(ReadNumber number);

  // ---- pages ----
  void page_arrived(ChunkNumber number);  // StreamSink::page() has it now
  void page_lost(ChunkNumber number);     // it cannot be had: its messages are gone

  // ---- retention ----
  // Takes chunks away that are too many or too old. The newest messages leave only by their age.
  // Asks for the first page when it has to know its age. Call page_lost() for each of them: a
  // consumer may wait for it. No message from `keeps_from` on counts as too old. The other messages
  // in front of `aged_end` do, whatever their times say.
  std::vector<Dropped> trim(const StreamLimits& limits, std::uint64_t now,
                            QueuePosition keeps_from = UINT64_MAX, QueuePosition aged_end = 0);

  // All messages are gone; what comes next is placed at `end`, or behind it.
  void clear(QueuePosition end);

  // ---- restart: ascending, with place() for what is in no chunk; then restored() ----
  ChunkNumber restore_chunk(PositionRange positions, std::uint64_t count, std::uint64_t bytes);
  void restored(QueuePosition end);

 private:
  static constexpr std::uint64_t kClockTolerance = 1000;  // Milliseconds.

  // The message at `offset` has an earlier time than the message before it.
  struct Fall {
    QueuePosition offset = 0;
    std::uint64_t from = 0, to = 0;
  };
  struct Times {
    std::uint64_t first = 0, latest = 0;
  };
  struct Chunk {
    PositionRange positions;
    std::uint32_t count = 0;  // 0: lost
    std::uint64_t bytes = 0;
    std::optional<Times> times;            // once its page was seen
    std::optional<FilterSummary> summary;  // once a consumer has looked for values in it
  };

  struct Read {
    ReadNumber number = 0;
    std::uint32_t most_bytes = 0;
    std::uint64_t bytes = 0;
    std::vector<StreamMessage> entries{};
    bool is_due = false;

    bool only_looks() const { return most_bytes == 0; }
    bool is_full() const { return !entries.empty() && bytes >= most_bytes; }
  };

  struct Consumer {
    ConsumerKey key;
    ConsumerOptions options;
    StreamFilter filter;
    QueuePosition next = 0;  // not looked at yet
    // Until it has got one, messages in front of timed_until that came before from_time are passed
    // over.
    std::uint64_t from_time = 0;
    QueuePosition timed_until = 0;
    bool placed = true;  // false: `next` is still to be found by from_time
    bool paused = true;  // the sink refused it
    std::uint32_t unacked = 0;
    std::optional<ChunkNumber> waits_for;
    // The page that it is in, as long as anybody has it.
    ChunkNumber page_number{};
    std::weak_ptr<const StreamPage> page;
    // The messages of the run that it is in, and the offset of that run.
    StreamPagePtr unpacked;
    QueuePosition unpacked_run = 0;
    // It is being served these, which its filter values have chosen as one.
    bool is_in_run = false;
    // Within runs it goes on here, because `next` also passes over the lost chunks that a repaired
    // run may begin in.
    QueuePosition unread = 0;
    std::unique_ptr<Read> read;  // Null for a subscription.

    // With link credit.
    LinkCredit link;
    QueuePosition drain_end = 0;
    std::string expression;
    std::unique_ptr<MessageFilter> selector;
    bool awaits_scan = false;
    std::optional<StreamReader> reader;

    bool has_room() const {
      if (options.has_link_credit) [[unlikely]]
        return link.left() != 0;
      if (read) [[unlikely]]
        return !read->is_full();
      return options.prefetch == 0 || unacked < options.prefetch;
    }
    bool scans() const {
      return (options.has_link_credit || read) && (selector || filter.active());
    }
    bool wants(const StreamMessage& each) const;
  };

  using Chunks = std::deque<Chunk>;

  ChunkNumber number_of(std::size_t index) const { return ChunkNumber{first_number_ + index}; }
  Chunk* find(ChunkNumber number);
  std::size_t chunk_at(QueuePosition offset) const;  // the first that ends there or later
  std::size_t holder_of(QueuePosition offset) const;
  QueuePosition tail_first() const { return tail_.empty() ? end_ : tail_.first(); }
  void add_chunk(Chunk chunk);
  static Times times_of(const StreamPage& page);
  void note_time(QueuePosition offset, std::uint64_t time);
  QueuePosition first_candidate(std::uint64_t time, std::uint64_t now) const;
  void start(Consumer& consumer, const StreamStart& start, std::uint64_t now) const;
  void serve(Consumer& consumer);
  void send_messages(Consumer& consumer);
  static std::uint64_t work_of_look(const StreamFilter& filter);
  bool skips_unwanted(Consumer& consumer, const StreamPage& page, std::size_t& at);
  bool may_scan(Consumer& consumer);
  void answer_if_due(Consumer& consumer);
  bool place(Consumer& consumer);
  bool serve_chunk(Consumer& consumer);
  bool serve_page(Consumer& consumer, const StreamPage& page);
  bool serve_run(Consumer& consumer, const StreamMessage& run);
  bool collect(Consumer& consumer, const StreamPage& page);
  void end_read_if_due(Consumer& consumer);
  StreamPagePtr page_for(Consumer& consumer, std::size_t index);
  StreamPagePtr ask(std::size_t index);

  StreamSink& sink_;
  Chunks chunks_;  // ascending positions
  std::uint64_t first_number_ = 1;
  StreamPage tail_;
  std::size_t tail_bytes_ = 0;
  std::uint64_t chunk_bytes_ = 0;
  std::uint64_t count_ = 0;
  QueuePosition end_ = 0;
  QueuePosition committed_ = 0;
  std::uint64_t last_time_ = 0;
  std::optional<Fall> last_fall_;
  std::map<ConsumerKey, Consumer> consumers_;
  std::vector<ConsumerKey> granted_;  // Until use_grants().
  std::deque<ConsumerKey> scanning_;  // These consumers wait for scan().
  bool has_asked_for_scan_ = false;
  std::size_t reads_ = 0;  // Of consumers_.
  std::vector<ReadNumber> due_reads_;
  QueuePosition last_sealed_ = 0;  // StreamExtent::last_run of the chunks.
  StreamTracking tracking_;
};

}  // namespace coney
