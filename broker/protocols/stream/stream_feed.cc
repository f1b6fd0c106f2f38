#include "broker/protocols/stream/stream_feed.h"

#include <algorithm>
#include <cassert>

#include "broker/client/client_tap.h"

namespace coney::stream_protocol {
namespace {

// The bytes that the feeds of a connection read ahead, and the limits of one batch.
constexpr std::size_t kMostReadAhead = std::size_t{4} << 20;
constexpr std::size_t kSmallestBatch = std::size_t{8} << 10, kLargestBatch = std::size_t{512} << 10;

}  // namespace

StreamFeed::StreamFeed(FeedContext& context, std::uint8_t subscription, QueueId stream,
                       const StreamUse& use, StreamFilter filter)
    : context_(context),
      subscription_(subscription),
      stream_(stream),
      use_(use),
      filter_(std::move(filter)) {
  ++context_.feeds;
  for (const std::string& value : filter_.values) filter_bytes_ += value.size();
}

StreamFeed::~StreamFeed() {
  stop();
  --context_.feeds;
}

void StreamFeed::begin(const StreamAnswer& found) {
  assert(!has_begun_);
  has_begun_ = true;
  next_ = found.next;
  extent_ = found.extent;
  ask();
}

void StreamFeed::begin(StreamStart start) {
  assert(!has_begun_);
  has_begun_ = true;
  sought_ = start;
  ask();
}

void StreamFeed::stop() {
  context_.calls.abandon(std::exchange(call_, 0));
  context_.bytes -= chunks_.bytes();
  if (!chunks_.empty()) next_ = chunks_.next_offset();
  chunks_ = {};
  sought_.reset();
  has_begun_ = has_failed_ = false;
}

// ---- from the stream ----

// A feed has up to two batches: one that it delivers, and one on its way.
std::size_t StreamFeed::batch_bytes() const {
  return std::clamp(kMostReadAhead / 2 / context_.feeds, kSmallestBatch, kLargestBatch);
}

// Large messages may exceed the share of a feed. Then only feeds that could deliver read on.
bool StreamFeed::wants_batch() {
  if (chunks_.bytes() >= batch_bytes()) return false;
  return context_.bytes < kMostReadAhead || (chunks_.empty() && may_deliver());
}

void StreamFeed::ask() {
  if (!has_begun_ || call_ != 0 || has_failed_ || (!sought_ && !wants_batch())) return;
  const auto bytes = static_cast<std::uint32_t>(batch_bytes());
  StreamCall call =
      sought_ ? StreamCall{FindStart{*sought_}} : StreamCall{ReadEntries{next_, filter_, bytes}};
  call_ = context_.calls.ask(
      stream_, std::move(call), [this](const QueueAnswer& answer) { take(answer); }, filter_bytes_);
}

void StreamFeed::take(const QueueAnswer& answer) {
  call_ = 0;
  has_failed_ = !answer.stream;
  if (has_failed_) return;
  next_ = sought_ ? answer.stream->next : std::max(next_, answer.stream->next);
  sought_.reset();
  extent_ = answer.stream->extent;
  context_.bytes -= chunks_.bytes();
  chunks_.add(answer.stream->entries);
  context_.bytes += chunks_.bytes();
  serve();
}

void StreamFeed::tick() {
  has_failed_ = false;
  ask();
}

// ---- to the client ----

void StreamFeed::add_credit(std::uint16_t chunks) {
  credit_ += std::min<std::uint32_t>(chunks, UINT32_MAX - credit_);
  serve();
}

void StreamFeed::serve() {
  while (deliver_chunk()) {
  }
  ask();
}

bool StreamFeed::may_deliver() {
  if (credit_ == 0 || use_.ends_at) return false;
  if (context_.connection.output().size() < DeliveryWindow::kLimit) return true;
  context_.connection.await_output_room();
  return false;
}

bool StreamFeed::deliver_chunk() {
  if (chunks_.empty() || !may_deliver()) return false;
  ClientConnection& connection = context_.connection;
  context_.bytes -= chunks_.bytes();
  std::vector<MessageRef> tapped;
  const DeliverHead head =
      chunks_.write(connection.output(),
                    {subscription_, context_.deliver_version, context_.wire.frame_limit(),
                     extent_.last_run, connection.shard().tap() ? &tapped : nullptr},
                    context_.sections);
  if (!tapped.empty()) [[unlikely]]
    tap_client(connection, 0, {.kind = MessageStep::Kind::kDelivered, .queue = use_.name}, tapped);
  context_.bytes += chunks_.bytes();
  connection.output_changed();
  connection.flow().note_delivery();
  connection.affinity().note(stream_.shard, head.messages);
  context_.stats.delivered(stream_, true, false, head.messages);
  --credit_;
  consumed_ += head.messages;
  last_chunk_ = head.first_offset;
  return true;
}

void StreamFeed::describe(StreamSubscriptionState& state) const {
  state.credits = credit_;
  state.consumed = consumed_;
  state.offset = last_chunk_;
  state.next = chunks_.empty() ? next_ : chunks_.next_offset();
  state.lag = has_begun_ ? extent_.end - std::min(extent_.end, state.next) : 0;
}

}  // namespace coney::stream_protocol
