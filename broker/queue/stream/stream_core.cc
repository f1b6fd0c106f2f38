#include "broker/queue/stream/stream_core.h"

#include <cassert>
#include <utility>

#include "broker/model/message/stream_run.h"

namespace coney {
namespace {

// What a message takes in a chunk: its entry's head and the prefix of its bytes, roughly.
constexpr std::size_t kEntryBytes = 20;

// The work of a scan for each message or chunk, apart from its MessageFilter, and for each value of
// a StreamFilter that is compared.
constexpr std::uint64_t kWorkPerLook = 50, kWorkPerValue = 10;

// A read takes whole pages, so the disk has to be further ahead of it.
constexpr std::size_t kPagesAheadOfRead = 4;

std::size_t stored_bytes(const Message& message) {
  return kEntryBytes + message.bytes().size();
}

}  // namespace

// ---- what there is ----

QueuePosition StreamCore::begin() const {
  return chunks_.empty() ? tail_first() : chunks_.front().positions.first;
}

StreamCore::Chunk* StreamCore::find(ChunkNumber number) {
  const std::uint64_t index = static_cast<std::uint64_t>(number) - first_number_;
  return index < chunks_.size() ? &chunks_[index] : nullptr;
}

std::size_t StreamCore::chunk_at(QueuePosition offset) const {
  const auto at = std::lower_bound(
      chunks_.begin(), chunks_.end(), offset,
      [](const Chunk& chunk, QueuePosition wanted) { return chunk.positions.last < wanted; });
  return static_cast<std::size_t>(at - chunks_.begin());
}

std::uint64_t StreamCore::first_time() const {
  if (!chunks_.empty()) return chunks_.front().times ? chunks_.front().times->first : 0;
  return tail_.empty() ? 0 : tail_.messages.front().time;
}

// ---- in ----

void StreamCore::note_time(QueuePosition offset, std::uint64_t time) {
  if (time + kClockTolerance < last_time_) [[unlikely]]
    last_fall_ = {offset, last_time_, time};
  last_time_ = time_after(last_time_, time);
}

QueuePosition StreamCore::append(MessageRef message, std::uint64_t time, std::uint32_t further) {
  note_time(end_, time);
  tail_bytes_ += stored_bytes(*message);
  end_ += further;
  tail_.messages.push_back({end_, last_time_, std::move(message), further});
  count_ += std::uint64_t{further} + 1;
  return end_++;
}

void StreamCore::place(StreamMessage message) {
  end_ = std::max(end_, message.offset + 1);
  note_time(message.first(), message.time);
  tail_bytes_ += stored_bytes(*message.message);
  count_ += message.count();
  tail_.messages.push_back(std::move(message));
}

void StreamCore::commit(QueuePosition end) {
  end = std::min(end, end_);
  if (end <= committed_) return;
  committed_ = end;
  for (auto& [key, consumer] : consumers_) serve(consumer);
}

// ---- the tail ----

std::optional<StreamCore::Sealed> StreamCore::seal(std::size_t chunk_bytes, QueuePosition end) {
  std::vector<StreamMessage>& messages = tail_.messages;
  const std::size_t most = std::min<std::size_t>(tail_.find(end), kChunkTargetMessages);
  std::size_t count = 0, bytes = 0, offsets = 0;
  while (count != most && (count == 0 || bytes < chunk_bytes)) {
    offsets += messages[count].count();
    bytes += stored_bytes(*messages[count++].message);
  }
  if (count == 0) return std::nullopt;
  auto page = std::make_shared<StreamPage>();
  if (count == messages.size()) {
    page->messages.swap(messages);
  } else {
    const auto behind = messages.begin() + static_cast<std::ptrdiff_t>(count);
    page->messages.assign(std::move_iterator(messages.begin()), std::move_iterator(behind));
    messages.erase(messages.begin(), behind);
  }
  tail_bytes_ -= bytes;
  Chunk chunk{{page->first(), page->last()}, static_cast<std::uint32_t>(offsets), bytes, {}, {}};
  last_sealed_ = page->messages.back().first();
  chunk.times = times_of(*page);
  add_chunk(std::move(chunk));
  return Sealed{number_of(chunks_.size() - 1), std::move(page)};
}

StreamCore::Times StreamCore::times_of(const StreamPage& page) {
  return {page.messages.front().time,
          std::ranges::max_element(page.messages, {}, &StreamMessage::time)->time};
}

void StreamCore::add_chunk(Chunk chunk) {
  chunk_bytes_ += chunk.bytes;
  chunks_.push_back(std::move(chunk));
}

void StreamCore::set_bytes(ChunkNumber number, std::uint64_t bytes) {
  Chunk* chunk = find(number);
  if (!chunk) return;
  chunk_bytes_ += bytes - chunk->bytes;
  chunk->bytes = bytes;
}

void StreamCore::set_repaired(ChunkNumber number, PositionRange positions, std::uint32_t count) {
  Chunk* chunk = find(number);
  if (!chunk) return;
  count_ = count_ - chunk->count + count;
  chunk->count = count;
  chunk->positions = positions;
  for (std::size_t index = static_cast<std::uint64_t>(number) - first_number_;
       index != 0 && chunks_[index - 1].positions.first >= positions.first; --index)
    count_ -= std::exchange(chunks_[index - 1].count, 0);
}

// ---- looking at it ----

// As chunk_at(), but a repaired chunk takes the place of the lost chunks that its run begins in.
std::size_t StreamCore::holder_of(QueuePosition offset) const {
  const std::size_t index = chunk_at(offset);
  std::size_t next = index;
  while (next != chunks_.size() && chunks_[next].count == 0 &&
         chunks_[next].positions.last - offset < StreamRun::kMostMessages)
    ++next;
  return next != chunks_.size() && chunks_[next].positions.first <= offset ? next : index;
}

std::optional<StreamCore::ChunkPlace> StreamCore::chunk_at_or_behind(QueuePosition offset) const {
  const std::size_t index = holder_of(offset);
  if (index == chunks_.size()) return std::nullopt;
  return ChunkPlace{number_of(index), chunks_[index].positions, chunks_[index].count == 0};
}

std::optional<StreamCore::ChunkPlace> StreamCore::chunk_before(QueuePosition offset) const {
  if (offset == 0) return std::nullopt;
  std::size_t index = holder_of(offset - 1);
  if (index == chunks_.size() || chunks_[index].positions.first >= offset) {
    if (index-- == 0) return std::nullopt;
  }
  return ChunkPlace{number_of(index), chunks_[index].positions, chunks_[index].count == 0};
}

// ---- consumers ----

std::optional<QueuePosition> StreamCore::subscribe(const ConsumerKey& key,
                                                   const ConsumerOptions& options,
                                                   const StreamReading& reading,
                                                   std::uint64_t now) {
  assert(!consumers_.contains(key));
  Consumer& consumer = consumers_[key];
  consumer.key = key;
  consumer.options = options;
  consumer.filter = reading.filter;
  consumer.expression = reading.expression;
  consumer.reader = reading.reader;
  start(consumer, reading.start, now);
  consumer.unread = consumer.next;
  return consumer.placed ? std::optional(consumer.next) : std::nullopt;
}

// No message in front of the result has arrived at `time` or later. Times that still lie in the
// future come from a clock that was ahead, and their messages arrived before it was corrected.
QueuePosition StreamCore::first_candidate(std::uint64_t time, std::uint64_t now) const {
  const bool was_ahead = last_fall_ && std::max(time, now) < last_fall_->from;
  return was_ahead && last_fall_->to < time && time <= now + kClockTolerance ? last_fall_->offset
                                                                             : 0;
}

void StreamCore::start(Consumer& consumer, const StreamStart& start, std::uint64_t now) const {
  switch (start.kind) {
    case StreamStart::Kind::kFirst:
      consumer.next = begin();
      return;
    case StreamStart::Kind::kLast:
      consumer.next = committed_ > begin() ? std::min(extent().last_run, committed_ - 1) : begin();
      return;
    case StreamStart::Kind::kNext:
      consumer.next = end_;
      return;
    case StreamStart::Kind::kOffset:
      consumer.next = start.value;
      return;
    case StreamStart::Kind::kTime:
      consumer.from_time = start.value;
      consumer.next = first_candidate(start.value, now);
      consumer.timed_until = end_;
      consumer.placed = false;
      return;
  }
}

bool StreamCore::cancel(const ConsumerKey& key) {
  return consumers_.erase(key) != 0;
}

void StreamCore::resume(const ConsumerKey& key) {
  const auto at = consumers_.find(key);
  if (at == consumers_.end()) return;
  at->second.paused = false;
  serve(at->second);
}

void StreamCore::credit(const ConsumerKey& key, std::uint64_t count) {
  const auto at = consumers_.find(key);
  if (at == consumers_.end()) return;
  Consumer& consumer = at->second;
  consumer.unacked -= static_cast<std::uint32_t>(std::min<std::uint64_t>(count, consumer.unacked));
  if (!consumer.options.has_link_credit) serve(consumer);
}

std::vector<ConsumerKey> StreamCore::consumers() const {
  std::vector<ConsumerKey> keys;
  for (const auto& [key, consumer] : consumers_) {
    if (!consumer.read) keys.push_back(key);
  }
  return keys;
}

std::vector<QueueCore::Subscription> StreamCore::subscriptions() const {
  std::vector<QueueCore::Subscription> list;
  for (const auto& [key, each] : consumers_) {
    if (each.read) continue;
    StreamStart start{StreamStart::Kind::kOffset, each.next};
    if (each.from_time != 0) start = {StreamStart::Kind::kTime, each.from_time};
    list.push_back({key, each.options, !each.paused,
                    StreamReading{start, each.filter, each.expression, each.reader}, each.unacked,
                    each.link});
  }
  return list;
}

bool StreamCore::is_reader(const ConsumerKey& key) const {
  const auto at = consumers_.find(key);
  return at != consumers_.end() && at->second.reader;
}

// ---- link credit ----

void StreamCore::begin_link(const ConsumerKey& key, const LinkCredit& link,
                            std::unique_ptr<MessageFilter> selector, QueuePosition confirmed_end) {
  Consumer& consumer = consumers_.at(key);
  assert(consumer.options.has_link_credit);
  consumer.link = link;
  consumer.selector = std::move(selector);
  consumer.drain_end = confirmed_end;
}

void StreamCore::grant(const ConsumerKey& key, const LinkGrant& grant,
                       QueuePosition confirmed_end) {
  const auto at = consumers_.find(key);
  if (at == consumers_.end() || !at->second.options.has_link_credit) return;
  if (at->second.link.take(grant)) at->second.drain_end = confirmed_end;
  if (granted_.empty() || granted_.back() != key) granted_.push_back(key);
}

// A consumer may grant more while it is being served, until the sink refuses it.
void StreamCore::use_grants() {
  while (!granted_.empty()) {
    for (const ConsumerKey& key : std::exchange(granted_, {})) {
      if (const auto at = consumers_.find(key); at != consumers_.end()) serve(at->second);
    }
  }
}

void StreamCore::answer_questions() {
  for (auto& [key, consumer] : consumers_) {
    if (consumer.link.is_asked()) serve(consumer);
  }
}

// A drain does not wait for later messages, because a slow filter might never catch up with them.
void StreamCore::answer_if_due(Consumer& consumer) {
  if (!consumer.placed || !sink_.may_answer()) return;
  if (committed_ < std::min(consumer.drain_end, end_)) return;
  const QueuePosition next = std::min(std::max(consumer.next, begin()), committed_);
  const bool gets_more = consumer.has_room() && next < std::min(consumer.drain_end, committed_);
  if (consumer.link.grant.drain && gets_more) return;
  sink_.notify(consumer.key, consumer.link.answer(committed_ - next));
}

// ---- filters of links ----

std::uint64_t StreamCore::work_of_look(const StreamFilter& filter) {
  return kWorkPerLook + kWorkPerValue * filter.values.size();
}

// If this returns false, the consumer waits for scan().
bool StreamCore::may_scan(Consumer& consumer) {
  if (sink_.may_scan()) return true;
  if (!std::exchange(consumer.awaits_scan, true)) scanning_.push_back(consumer.key);
  if (!std::exchange(has_asked_for_scan_, true)) sink_.scan_later();
  return false;
}

void StreamCore::scan() {
  has_asked_for_scan_ = false;
  for (std::size_t left = scanning_.size(); left != 0 && sink_.may_scan(); --left) {
    const auto at = consumers_.find(scanning_.front());
    scanning_.pop_front();
    if (at == consumers_.end()) continue;
    at->second.awaits_scan = false;
    serve(at->second);
  }
  if (!scanning_.empty() && !std::exchange(has_asked_for_scan_, true)) sink_.scan_later();
}

// Moves `at` to the next message that the consumer wants, or to the end of the page. Returns false
// if the consumer has to stop before that.
bool StreamCore::skips_unwanted(Consumer& consumer, const StreamPage& page, std::size_t& at) {
  const std::uint64_t now = consumer.selector ? sink_.wall_time() : 0;
  for (; at != page.messages.size(); ++at) {
    const StreamMessage& each = page.messages[at];
    if (each.offset >= committed_ || !consumer.has_room() || !may_scan(consumer)) return false;
    std::uint64_t work = work_of_look(consumer.filter);
    if (StreamRun::of(*each.message) && consumer.wants(each)) return true;
    const bool is_wanted =
        consumer.wants(each) &&
        (!consumer.selector || consumer.selector->matches(*each.message, now, work));
    sink_.count_scan(work);
    if (is_wanted) return true;
    consumer.next = each.offset + 1;
  }
  return true;
}

// ---- reading ----

void StreamCore::serve(Consumer& consumer) {
  if (!consumer.awaits_scan) send_messages(consumer);
  if (consumer.link.is_asked()) [[unlikely]]
    answer_if_due(consumer);
  if (consumer.read) [[unlikely]]
    end_read_if_due(consumer);
}

// Sends what it may be sent.
void StreamCore::send_messages(Consumer& consumer) {
  if (consumer.waits_for || (!consumer.placed && !place(consumer))) return;
  while (!consumer.paused && consumer.has_room() && consumer.next < committed_) {
    if (consumer.next >= tail_first()) {
      if (!serve_page(consumer, tail_)) return;
      consumer.next = std::max(consumer.next, committed_);
    } else if (!serve_chunk(consumer)) {
      return;
    }
  }
}

// The chunk in which the time lies: the first whose last message did not come before it. False: a
// page has to come first.
bool StreamCore::place(Consumer& consumer) {
  std::size_t low = chunk_at(consumer.next), high = low;
  // The known times come first, because chunks from a clock that was behind mislead the search.
  const auto is_late_enough = [&consumer](const Chunk& chunk) {
    return chunk.times && chunk.times->latest >= consumer.from_time;
  };
  while (high != chunks_.size() && !is_late_enough(chunks_[high])) ++high;
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    std::size_t at = middle;
    while (at != high && chunks_[at].count == 0) ++at;
    if (at == high) {  // nothing but lost ones
      high = middle;
      continue;
    }
    if (!chunks_[at].times && !ask(at)) {
      consumer.waits_for = number_of(at);
      return false;
    }
    if (chunks_[at].times->latest < consumer.from_time) {
      low = at + 1;
    } else {
      high = at;
    }
  }
  consumer.next =
      std::max(consumer.next, low == chunks_.size() ? tail_first() : chunks_[low].positions.first);
  consumer.placed = true;
  return true;
}

// False: it has to wait for something.
bool StreamCore::serve_chunk(Consumer& consumer) {
  const std::size_t index = chunk_at(consumer.next);
  if (index == chunks_.size()) {  // a hole in front of the tail
    consumer.next = tail_first();
    return true;
  }
  if (consumer.scans() && !may_scan(consumer)) return false;
  Chunk& chunk = chunks_[index];
  const bool skipped = chunk.count == 0 || (consumer.filter.active() && chunk.summary &&
                                            !chunk.summary->may_have(consumer.filter));
  if (!skipped) {
    const StreamPagePtr page = page_for(consumer, index);
    if (!page) return false;
    if (consumer.filter.active() && !chunk.summary) chunk.summary = FilterSummary(*page);
    if (!serve_page(consumer, *page)) return false;
    if (chunk.positions.last >= committed_) return false;
  } else if (consumer.scans()) {
    sink_.count_scan(work_of_look(consumer.filter));
  }
  consumer.next = std::max(consumer.next, chunk.positions.last + 1);
  return true;
}

// The page of a chunk, kept in sight until the consumer leaves it. Null: it will come.
StreamPagePtr StreamCore::page_for(Consumer& consumer, std::size_t index) {
  const ChunkNumber number = number_of(index);
  const bool entered = consumer.page_number != number;
  if (!entered) {
    if (StreamPagePtr page = consumer.page.lock()) return page;
  }
  StreamPagePtr page = ask(index);
  if (!page) {
    consumer.waits_for = number;
    return nullptr;
  }
  consumer.page_number = number;
  consumer.page = page;
  if (!entered || (consumer.read && consumer.read->only_looks())) return page;
  const std::size_t last =
      std::min(index + (consumer.read ? kPagesAheadOfRead : 1), chunks_.size() - 1);
  while (index != last) sink_.read_ahead(number_of(++index));
  return page;
}

StreamPagePtr StreamCore::ask(std::size_t index) {
  StreamPagePtr page = sink_.page(number_of(index));
  Chunk& chunk = chunks_[index];
  if (page && !chunk.times && !page->empty()) {
    chunk.times = times_of(*page);
  }
  return page;
}

bool StreamCore::Consumer::wants(const StreamMessage& each) const {
  if (is_in_run) return true;
  if (each.offset < timed_until && each.time < from_time) return false;
  if (!filter.active()) return true;
  const std::optional<std::string_view> value = filter_value(*each.message);
  return filter.wants(value) || (value == "" && filter.match_unfiltered);  // As in RabbitMQ.
}

// False: the consumer can take no more now.
bool StreamCore::serve_page(Consumer& consumer, const StreamPage& page) {
  if (consumer.read) return collect(consumer, page);
  const bool scans = consumer.scans();
  for (std::size_t at = page.find(consumer.next); at != page.messages.size(); ++at) {
    if (scans) [[unlikely]] {
      if (!skips_unwanted(consumer, page, at)) return false;
      if (at == page.messages.size()) break;
    }
    const StreamMessage& each = page.messages[at];
    if (each.offset >= committed_) return false;
    if (!consumer.wants(each)) {
      consumer.next = each.offset + 1;
      continue;
    }
    if (!consumer.has_room()) return false;
    if (StreamRun::of(*each.message)) [[unlikely]] {
      if (!serve_run(consumer, each)) return false;
      continue;
    }
    if (!sink_.admit(consumer.options)) {
      consumer.paused = true;
      return false;
    }
    consumer.next = each.offset + 1;
    consumer.from_time = 0;  // those behind it came later
    ++consumer.unacked;
    ++consumer.link.sent;
    sink_.deliver(consumer.key, consumer.options, each.offset, each.message);
  }
  return true;
}

bool StreamCore::serve_run(Consumer& consumer, const StreamMessage& run) {
  assert(!consumer.is_in_run);
  if (!consumer.unpacked || consumer.unpacked_run != run.offset) {
    if (!may_scan(consumer)) return false;
    consumer.unpacked = sink_.unpack(run);
    consumer.unpacked_run = run.offset;
  }
  consumer.next = std::max(run.first(), consumer.unread);
  consumer.is_in_run = true;
  const bool is_done = serve_page(consumer, *consumer.unpacked);
  consumer.is_in_run = false;
  if (is_done) {
    consumer.next = run.offset + 1;
    consumer.unpacked.reset();
  }
  consumer.unread = consumer.next;
  return is_done;
}

// ---- pages ----

void StreamCore::page_arrived(ChunkNumber number) {
  for (auto& [key, consumer] : consumers_) {
    if (consumer.waits_for != number) continue;
    consumer.waits_for.reset();
    serve(consumer);
  }
}

void StreamCore::page_lost(ChunkNumber number) {
  if (Chunk* chunk = find(number)) {
    count_ -= chunk->count;
    chunk->count = 0;
  }
  page_arrived(number);
}

// ---- retention ----

std::vector<StreamCore::Dropped> StreamCore::trim(const StreamLimits& limits, std::uint64_t now,
                                                  QueuePosition keeps_from,
                                                  QueuePosition aged_end) {
  std::vector<Dropped> dropped;
  while (!chunks_.empty()) {
    const bool is_newest = chunks_.size() == 1 && tail_.empty();
    const Chunk& first = chunks_.front();
    if (first.positions.last >= committed_) break;
    const bool too_many = !is_newest && limits.most_bytes && bytes() > *limits.most_bytes;
    const bool is_gone = first.count == 0;
    if (is_gone && is_newest) break;
    if (!too_many && limits.max_age && !is_gone && !first.times && !ask(0)) break;
    const bool too_old =
        limits.max_age && first.times &&
        (first.times->latest + *limits.max_age < now || first.positions.last < aged_end) &&
        first.positions.last < keeps_from;
    if (!too_many && !too_old && !is_gone) break;
    dropped.push_back({number_of(0), first.positions});
    chunk_bytes_ -= first.bytes;
    count_ -= first.count;
    chunks_.pop_front();
    ++first_number_;
  }
  return dropped;
}

// Numbers of chunks are not given out again.
void StreamCore::clear(QueuePosition end) {
  first_number_ += chunks_.size();
  chunks_.clear();
  tail_ = {};
  last_fall_.reset();
  tail_bytes_ = chunk_bytes_ = count_ = last_sealed_ = 0;
  end_ = committed_ = end;
}

// ---- restart ----

ChunkNumber StreamCore::restore_chunk(PositionRange positions, std::uint64_t count,
                                      std::uint64_t bytes) {
  add_chunk({positions, static_cast<std::uint32_t>(count), bytes, {}, {}});
  count_ += count;
  end_ = std::max(end_, positions.last + 1);
  last_sealed_ = positions.last;
  return number_of(chunks_.size() - 1);
}

void StreamCore::restored(QueuePosition end) {
  end_ = committed_ = std::max(end_, end);
}

}  // namespace coney
