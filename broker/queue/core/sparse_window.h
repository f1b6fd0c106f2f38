#pragma once
// A sequence that grows at its end and loses elements anywhere, addressed by a position that never
// changes: the messages of a queue, the unacknowledged deliveries of a channel. Elements stand in
// chunks; a chunk goes when its last element does, so one forgotten element costs one chunk and
// not everything behind it. Empty it holds no memory to speak of.
//
// Elements may be taken out and put back later at their old positions (a queue's messages that wait
// on disk meanwhile): keep_place() says from where on.
//
// The window has a pointer for each chunk from the oldest on. Chunks that would make this list too
// long are *stragglers*, which are kept in a map instead.
//
// T needs a default constructor, and `bool present() const` that is false for a default T.

#include <algorithm>
#include <array>
#include <cassert>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

namespace coney {

template <typename T, std::size_t ChunkSize = 256>
class SparseWindow {
 public:
  // Positions of the live elements lie in [begin(), end()).
  std::uint64_t begin() const {
    return std::min(stragglers_ ? stragglers_->begin()->first : first_, kept_) * ChunkSize;
  }
  std::uint64_t end() const { return end_; }
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  // Appends and returns its position.
  std::uint64_t push_back(T element) { return emplace_back(std::move(element)); }
  // Made in its place: to read at once what was just written field by field stalls the processor.
  template <typename... Parts>
  std::uint64_t emplace_back(Parts&&... parts) {
    Chunk& chunk = last_chunk();
    T* const place = &chunk.elements[end_ % ChunkSize];
    std::destroy_at(place);
    new (place) T{std::forward<Parts>(parts)...};
    ++chunk.live;
    ++size_;
    return end_++;
  }

  // Appends make(0) to make(number - 1), and returns the position of the first.
  template <typename Make>
  std::uint64_t append(std::size_t number, Make&& make) {
    for (std::size_t made = 0; made != number;) {
      Chunk& chunk = last_chunk();
      const std::size_t part = std::min(number - made, ChunkSize - end_ % ChunkSize);
      for (T& place : std::span(chunk.elements).subspan(end_ % ChunkSize, part)) {
        new (&place) T(make(made++));  // what is not present holds nothing
      }
      chunk.live += static_cast<std::uint32_t>(part);
      size_ += part;
      end_ += part;
    }
    return end_ - number;
  }

  // Calls visit(T&) for the elements in [position, limit) up to the first gap, or until it says
  // false. Returns the position where it has stopped.
  template <typename Visit>
  std::uint64_t visit_while(std::uint64_t position, std::uint64_t limit, Visit&& visit) {
    while (position < limit) {
      T* element = find(position);
      if (!element) break;
      for (const auto stop = std::min(limit, end_of_chunk(position)); position != stop;
           ++position, ++element) {
        if (!element->present() || !visit(*element)) return position;
      }
    }
    return position;
  }
  // The same, and erases those of which it says true.
  template <typename Visit>
  std::uint64_t erase_while(std::uint64_t position, std::uint64_t limit, Visit&& visit) {
    for (;;) {
      const std::uint64_t first = position, chunk_end = end_of_chunk(first);
      position = visit_while(first, std::min(limit, chunk_end), [&visit](T& element) {
        if (!visit(element)) return false;
        element = T{};
        return true;
      });
      if (position == first) return position;
      count_erased(live_chunk(first / ChunkSize), first / ChunkSize,
                   static_cast<std::uint32_t>(position - first));
      if (position != chunk_end) return position;
    }
  }

  // Positions from `position` on keep their places although nothing may live there, so that
  // insert() can fill them. REQUIRES: begin() <= position <= end(). Cheap: 8 bytes per chunk.
  void keep_place(std::uint64_t position) {
    assert(position <= end_);
    kept_ = position / ChunkSize;
  }
  void keep_no_place() { kept_ = kNone; }
  bool keeps_place() const { return kept_ != kNone; }

  // A place that was not kept may become a straggler. REQUIRES: nothing lives there.
  void insert(std::uint64_t position, T element) {
    assert(position < end_ && !find(position));
    if (count() == 0) restart();
    const std::uint64_t number = position / ChunkSize;
    if (number >= first_ + count()) chunks_.resize(head_ + number - first_ + 1);
    std::unique_ptr<Chunk>& chunk =
        number < first_ ? straggler(number) : chunks_[head_ + number - first_];
    if (!chunk) chunk = new_chunk();
    chunk->elements[position % ChunkSize] = std::move(element);
    ++chunk->live;
    ++size_;
  }

  // An empty window whose positions begin at `begin` (kept) and end at `end`.
  void start_at(std::uint64_t begin, std::uint64_t end) {
    assert(size_ == 0 && begin <= end);
    compact_at(end);
    if (end - begin < kLongestKept * ChunkSize) first_ = begin / ChunkSize;
    keep_place(begin);
  }

  // Makes stragglers of all chunks if the list is far too long for so many elements, present or
  // not.
  void limit_span(std::uint64_t elements) {
    const std::uint64_t last = end_ / ChunkSize;
    if (last < first_ + kShortList + elements / 4) return;
    for (; first_ != last && count() != 0; ++first_, ++head_) {
      if (chunks_[head_] && chunks_[head_]->live != 0)
        straggler(first_) = std::move(chunks_[head_]);
    }
    chunks_.erase(chunks_.begin(), chunks_.begin() + static_cast<std::ptrdiff_t>(head_));
    chunks_.shrink_to_fit();
    head_ = 0;
    first_ = last;
  }

  // Uses up the positions in front of `position`, without elements. REQUIRES: end() <= position.
  void skip_to(std::uint64_t position) {
    assert(end_ <= position);
    if (size_ == 0 && kept_ == kNone) return compact_at(position);
    const std::uint64_t index = end_ / ChunkSize - first_;
    const bool unused =
        index < count() && chunks_[head_ + index] && chunks_[head_ + index]->live == 0;
    const bool is_left = end_ / ChunkSize != position / ChunkSize;
    end_ = position;
    if (unused && is_left) release(index);
  }

  // The element at `position`, nullptr when it was erased or never existed.
  T* find(std::uint64_t position) {
    Chunk* const chunk = chunk_at(position / ChunkSize);
    if (!chunk) return nullptr;
    T& element = chunk->elements[position % ChunkSize];
    return element.present() ? &element : nullptr;
  }

  // REQUIRES: find(position) has found it.
  [[gnu::always_inline]] void erase(std::uint64_t position) {
    assert(position < end_);
    const std::uint64_t number = position / ChunkSize;
    Chunk& chunk = live_chunk(number);
    chunk.elements[position % ChunkSize] = T{};
    count_erased(chunk, number, 1);
  }

  // The first live position at or behind `position`; end() when there is none. Skips whole chunks.
  [[gnu::always_inline]] std::uint64_t next(std::uint64_t position) const {
    return next(position, end_);
  }
  // The same, but at most `limit`. REQUIRES: limit <= end()
  [[gnu::always_inline]] std::uint64_t next(std::uint64_t position, std::uint64_t limit) const {
    if (position < first_ * ChunkSize) {
      position = stragglers_ ? next_straggler(position) : first_ * ChunkSize;
      if (position < first_ * ChunkSize) return std::min(position, limit);
    }
    while (position < limit) {
      const std::uint64_t index = position / ChunkSize - first_;
      if (index >= count()) return limit;
      const Chunk* chunk = chunks_[head_ + index].get();
      const std::uint64_t chunk_end = end_of_chunk(position);
      if (!chunk || chunk->live == 0) {
        position = chunk_end;
        continue;
      }
      for (; position < chunk_end && position < limit; ++position) {
        if (chunk->elements[position % ChunkSize].present()) return position;
      }
    }
    return limit;
  }

  // The last live position in front of `position` and not in front of `lowest`; nullopt when there
  // is none. Skips whole chunks.
  std::optional<std::uint64_t> previous(std::uint64_t position, std::uint64_t lowest = 0) const {
    lowest = std::max(lowest, begin());
    position = std::min({position, end_, (first_ + count()) * ChunkSize});
    while (position > lowest) {
      if (position <= first_ * ChunkSize)
        position = std::min(position, end_of_straggler_before(position));
      if (position <= lowest) break;
      const Chunk* chunk = chunk_at((position - 1) / ChunkSize);
      const std::uint64_t chunk_begin = std::max((position - 1) / ChunkSize * ChunkSize, lowest);
      if (!chunk || chunk->live == 0) position = chunk_begin;
      for (; position > chunk_begin; --position) {
        if (chunk->elements[(position - 1) % ChunkSize].present()) return position - 1;
      }
    }
    return std::nullopt;
  }

  // Gives all memory back when nothing is alive; the next position is then the start of a chunk.
  void compact() {
    if (size_ == 0 && kept_ == kNone) compact_at((end_ + ChunkSize - 1) / ChunkSize * ChunkSize);
  }

  // The same without skipping a position.
  void shrink() { skip_to(end_); }

  // Frees the chunks that have no element.
  void trim() {
    const std::uint64_t index = end_ / ChunkSize - first_;
    if (index < count() && chunks_[head_ + index] && chunks_[head_ + index]->live == 0)
      release(index);
    spare_.reset();
  }

  // Erases everything; positions go on from end().
  void clear() {
    for (std::uint64_t at = next(begin()); at != end_; at = next(at + 1)) erase(at);
  }

 private:
  static constexpr std::uint64_t kNone = UINT64_MAX;
  static constexpr std::uint64_t kShortList = 4096, kLongestKept = 1 << 20;  // Chunks.

  struct Chunk {
    std::array<T, ChunkSize> elements{};
    std::uint32_t live = 0;
  };

  static std::uint64_t end_of_chunk(std::uint64_t position) {
    return (position / ChunkSize + 1) * ChunkSize;
  }
  std::uint64_t count() const { return chunks_.size() - head_; }

  Chunk* chunk_at(std::uint64_t number) const {
    if (number - first_ < count()) [[likely]]
      return chunks_[head_ + (number - first_)].get();
    return stragglers_ ? find_straggler(number) : nullptr;
  }
  Chunk& live_chunk(std::uint64_t number) {
    return number >= first_ ? *chunks_[head_ + (number - first_)] : *find_straggler(number);
  }
  void count_erased(Chunk& chunk, std::uint64_t number, std::uint32_t erased) {
    assert(erased <= chunk.live);
    size_ -= erased;
    if ((chunk.live -= erased) != 0 || end_ < (number + 1) * ChunkSize) return;
    number >= first_ ? release(number - first_) : release_straggler(number);
  }

  // ---- stragglers ----
  using Stragglers = std::map<std::uint64_t, std::unique_ptr<Chunk>>;

  std::unique_ptr<Chunk>& straggler(std::uint64_t number) {
    if (!stragglers_) stragglers_ = std::make_unique<Stragglers>();
    return (*stragglers_)[number];
  }
  [[gnu::noinline]] Chunk* find_straggler(std::uint64_t number) const {
    const auto found = stragglers_->find(number);
    return found == stragglers_->end() ? nullptr : found->second.get();
  }
  [[gnu::noinline]] void release_straggler(std::uint64_t number) {
    stragglers_->erase(number);
    if (stragglers_->empty()) stragglers_.reset();
  }
  // Returns the beginning of the list if there is none.
  [[gnu::noinline]] std::uint64_t next_straggler(std::uint64_t from) const {
    for (auto at = stragglers_->lower_bound(from / ChunkSize); at != stragglers_->end(); ++at) {
      for (from = std::max(from, at->first * ChunkSize); from / ChunkSize == at->first; ++from) {
        if (at->second->elements[from % ChunkSize].present()) return from;
      }
    }
    return first_ * ChunkSize;
  }
  std::uint64_t end_of_straggler_before(std::uint64_t position) const {
    if (!stragglers_) return 0;
    const auto behind = stragglers_->upper_bound((position - 1) / ChunkSize);
    return behind == stragglers_->begin() ? 0 : (std::prev(behind)->first + 1) * ChunkSize;
  }

  void compact_at(std::uint64_t end) {
    std::vector<std::unique_ptr<Chunk>>().swap(chunks_);
    spare_.reset();
    head_ = 0;
    end_ = end;
    first_ = end_ / ChunkSize;
  }

  // The one that end() lies in.
  Chunk& last_chunk() {
    if (count() == 0) restart();
    const std::uint64_t index = end_ / ChunkSize - first_;
    if (index >= count()) chunks_.resize(head_ + index + 1);
    std::unique_ptr<Chunk>& chunk = chunks_[head_ + index];
    if (!chunk) chunk = new_chunk();
    return *chunk;
  }

  std::unique_ptr<Chunk> new_chunk() {
    return spare_ ? std::move(spare_) : std::make_unique<Chunk>();
  }

  // Only stragglers are alive.
  void restart() {
    chunks_.clear();
    head_ = 0;
    first_ = std::min(end_ / ChunkSize, std::max(first_, kept_));
  }

  void release(std::uint64_t index) {
    spare_ = std::move(chunks_[head_ + index]);
    while (head_ < chunks_.size() && !chunks_[head_] && first_ < kept_) {
      ++head_;
      ++first_;
    }
    if (head_ == chunks_.size() || head_ >= 64 + chunks_.size() / 2) {
      chunks_.erase(chunks_.begin(), chunks_.begin() + static_cast<std::ptrdiff_t>(head_));
      head_ = 0;
    }
  }

  std::vector<std::unique_ptr<Chunk>> chunks_;  // [head_, size): the chunks from first_ on
  std::unique_ptr<Chunk> spare_;                // saves an allocation per chunk in steady flow
  std::unique_ptr<Stragglers> stragglers_;      // In front of first_. Is null or not empty.
  std::size_t head_ = 0;
  std::uint64_t first_ = 0;     // number of the chunk at head_
  std::uint64_t kept_ = kNone;  // number of the first chunk whose place is kept
  std::uint64_t end_ = 0;
  std::size_t size_ = 0;
};

}  // namespace coney
