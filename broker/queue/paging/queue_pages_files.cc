// Moves chunks to other files, and writes chunks for the messages that only the log has.

#include <algorithm>
#include <cassert>

#include "broker/model/message/stored_message.h"
#include "broker/queue/paging/queue_pages.h"

namespace coney {

// ---- to another file ----

void QueuePages::leave(const std::shared_ptr<SegmentFile>& file) {
  for (Page& page : chunks_) {
    if (page.chunk.leave(file)) disk_.read(page.number, page.chunk.place());
  }
}

std::shared_ptr<SegmentFile> QueuePages::file_to_leave(QueuePosition position) {
  const Page* page = page_with(position);
  return page && !page->chunk.is_moving() ? page->chunk.place().file : nullptr;
}

void QueuePages::leave(QueuePosition position) {
  assert(file_to_leave(position));
  Page& page = *page_with(position);
  if (page.chunk.leave(page.chunk.place().file)) disk_.read(page.number, page.chunk.place());
}

bool QueuePages::is_leaving(const std::shared_ptr<SegmentFile>& file) const {
  return std::any_of(chunks_.begin(), chunks_.end(),
                     [&file](const Page& page) { return page.chunk.is_leaving(file); });
}

void QueuePages::left(const std::shared_ptr<SegmentFile>& file) {
  for (Page& page : chunks_) {
    if (page.chunk.left(file)) leave_behind(file);
  }
}

void QueuePages::write_copy(Page& page, const Chunk& chunk) {
  const QueueChunk::Bytes copy = page.chunk.copy(chunk, [&](ChunkEntry& entry) {
    entry.facts = facts_of(page, entry);
    const bool is_alive = lives(page, entry);
    if (keeps_transient_) entry.left_out = false;
    return is_alive;
  });
  if (!copy) return void(page.has_transient = false);
  page.copied = copy->header().count;
  page.copy_has_transient = copy->header().left_out != 0;
  disk_.write(page.number, copy);
}

bool QueuePages::has_unkept_messages() {
  const auto is_due = [](const Page& page) {
    const ChunkRef& place = page.chunk.place();
    return page.has_transient || page.chunk.is_moving() || (place && place.file->given_up());
  };
  keeps_transient_ = keeps_transient_ && std::any_of(chunks_.begin(), chunks_.end(), is_due);
  return keeps_transient_;
}

std::shared_ptr<SegmentFile> QueuePages::file_to_rewrite() const {
  std::shared_ptr<SegmentFile> file;
  for (const Page& page : chunks_) {
    if (page.chunk.is_moving()) return nullptr;
    if (!file && page.has_transient) file = page.chunk.place().file;
  }
  return file;
}

void QueuePages::rewrite(const std::shared_ptr<SegmentFile>& file) {
  for (Page& page : chunks_) {
    if (page.has_transient && page.chunk.leave(file)) disk_.read(page.number, page.chunk.place());
  }
}

// ---- copies of what is in memory ----

// Fills chunks with what no chunk has, never across one that there is.
class QueuePages::Storing {
 public:
  explicit Storing(QueuePages& pages) : pages_(pages), departing_(pages.departing_) {
    std::sort(departing_.begin(), departing_.end(),
              [](const PositionRun& a, const PositionRun& b) { return a.first > b.first; });
  }

  void take(const ResidentMessage& each) {
    const auto next = pages_.at_or_behind(each.position) - pages_.chunks_.begin();
    const bool cut = passes_departing(each.position);
    if (cut || next != next_ || !has_room_for(each)) finish();
    next_ = pages_.at_or_behind(each.position) - pages_.chunks_.begin();
    for (const ResidentMessage& one : between_) add(one, true);
    forget_between();
    add(each, false);
  }

  // Is not to be stored, but goes along when it stands between others: a chunk is paged out as a
  // whole.
  void pass(const ResidentMessage& each) {
    if (builder_.empty()) return;
    if (!has_room_for(each)) return finish();
    bytes_between_ += bytes_of(each);
    between_.push_back(each);
  }

  void finish() {
    forget_between();
    if (builder_.empty()) return;
    pages_.add(builder_.finish(pages_.id_, SegmentStream::kDurable));
    for (QueuePosition position : positions_) pages_.lane_.mark_stored(position);
    positions_.clear();
  }

 private:
  static std::size_t bytes_of(const ResidentMessage& each) {
    const StoredMessage stored(*each.message);
    return stored.prefix().size() + stored.data().size();
  }
  bool has_room_for(const ResidentMessage& each) const {
    return builder_.empty() || (builder_.has_room_for(bytes_between_ + bytes_of(each)) &&
                                builder_.count() + between_.size() < kChunkTargetMessages);
  }
  void add(const ResidentMessage& each, bool left_out) {
    const StoredMessage stored(*each.message);
    // The announcement leaves with the log's old files, and an earlier checkpoint does not have it.
    MessageFacts facts = each.facts;
    facts.redelivered = facts.redelivered || pages_.lane_.find(each.position)->is_announced();
    builder_.add(each.position, each.message->persistent(), facts, stored.prefix(), stored.data(),
                 left_out);
    positions_.push_back(each.position);
  }
  void forget_between() {
    between_.clear();
    bytes_between_ = 0;
  }
  // A hole in a chunk says that its message has left. This one may come back.
  bool passes_departing(QueuePosition position) {
    const std::size_t before = departing_.size();
    while (!departing_.empty() && departing_.back().first < position) departing_.pop_back();
    return departing_.size() != before;
  }

  QueuePages& pages_;
  std::vector<PositionRun> departing_;  // still ahead, the first one last
  ChunkBuilder builder_;
  std::ptrdiff_t next_ = 0;  // index of the chunk behind what is in the builder
  std::vector<QueuePosition> positions_;
  std::vector<ResidentMessage> between_;
  std::size_t bytes_between_ = 0;
};

void QueuePages::store(QueuePosition end) {
  Storing storing(*this);
  lane_.visit(0, [&](const ResidentMessage& each) {
    if (each.position >= std::min(end, keep_from_)) return false;
    if (each.stored) return true;
    each.tracked ? storing.take(each) : storing.pass(each);
    return true;
  });
  storing.finish();
}

bool QueuePages::stores(QueuePosition end) {
  for (const Page& page : chunks_) {
    if (!page.chunk.place() && page.positions.first < end) return false;
  }
  bool all = true;
  lane_.visit(0, [&](const ResidentMessage& each) {
    if (each.position >= end) return false;
    all = !each.tracked || each.stored;
    return all;
  });
  return all;
}

}  // namespace coney
