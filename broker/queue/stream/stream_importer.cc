#include "broker/queue/stream/stream_importer.h"

#include <algorithm>
#include <cassert>

#include "broker/model/message/stored_message.h"
#include "broker/model/message/stream_run.h"
#include "broker/queue/stream/stream_queue.h"

namespace coney {
namespace {

// The first mark is logged before the messages of a part, and the second one after all of it.
constexpr std::string_view kBegunMark = "amq.copy.begun", kCopiedMark = "amq.copy.complete";
// The newest arrival among the copied messages.
constexpr std::string_view kTimeMark = "amq.copy.time";
// Filling a wider gap would keep the shard for too long.
constexpr QueuePosition kWidestGap = QueuePosition{1} << 32;

QueueAnswer copied_up_to(QueuePosition end, std::uint64_t time = 0) {
  return {.stream = std::make_shared<const StreamAnswer>(StreamAnswer{.time = time, .value = end})};
}

}  // namespace

bool StreamImporter::is_mark(const TrackedValue& publisher) {
  return publisher.name == kBegunMark || publisher.name == kCopiedMark ||
         publisher.name == kTimeMark;
}

QueuePosition StreamImporter::copied_end() const {
  return stream_.core().tracking().find(Tracked::kPublishingId, kCopiedMark).value_or(0);
}

QueuePosition StreamImporter::free_offset() const {
  return stream_.replica() ? stream_.replica()->next_position(0) : stream_.core().end();
}

void StreamImporter::begin_at(QueuePosition offset) {
  if (free_offset() != 0) return;
  if (!stream_.replica()) return stream_.core().restored(offset);
  stream_.replica()->next_position(0) = offset;
}

bool StreamImporter::meets_own_messages(const CopyEntries& part) const {
  const QueuePosition free = free_offset();
  if (part.entries.empty() || free == 0) return false;
  const auto begun = stream_.core().tracking().find(Tracked::kPublishingId, kBegunMark);
  return (free > begun.value_or(0) && part.entries.front().first() < free) ||
         part.next > free + kWidestGap;
}

std::optional<QueueAnswer> StreamImporter::take(const CopyEntries& part, QueueCaller&& caller) {
  if (is_busy_) return QueueAnswer{.status = QueueStatus::kInUse};
  const QueuePosition copied = copied_end();
  if (part.from == part.next || copied < part.from || copied > part.next)
    return copied_up_to(
        copied, stream_.core().tracking().find(Tracked::kPublishingId, kTimeMark).value_or(0));
  if (meets_own_messages(part)) return QueueAnswer{.status = QueueStatus::kNotEmpty};
  is_busy_ = true;
  if (stream_.storage()) stream_.journal().use_stream_formats();
  if (!part.entries.empty())
    track({Tracked::kPublishingId, kBegunMark, part.entries.back().offset + 1});
  for (const StreamMessage& run : part.entries) add(run);
  if (stream_.replica()) {
    complete(part, caller);
  } else {  // The log may lose one record and keep the next, so the mark waits for the messages.
    stream_.publisher().when_confirmed(
        [this, part, caller = std::move(caller)] { complete(part, caller); });
    stream_.commit();
  }
  return std::nullopt;
}

void StreamImporter::add(const StreamMessage& run) {
  if (run.first() < free_offset()) return;  // An earlier attempt has stored it.
  begin_at(run.first());
  for (QueuePosition free = free_offset(); free != run.first(); free = free_offset()) {
    const auto offsets = static_cast<std::uint32_t>(
        std::min<QueuePosition>(run.first() - free, StreamRun::kMostMessages));
    store({free + offsets - 1, run.time, StreamRun::gap(offsets), offsets - 1});
  }
  store(run);
  stream_.count_publish(run.count());
}

void StreamImporter::store(const StreamMessage& run) {
  assert(run.first() == free_offset());
  if (Replica* const replica = stream_.replica()) {
    const StoredMessage stored(*run.message);
    replica->publish(0, {0, {}, run.facts(), stored.prefix(), stored.data()});
    return;
  }
  stream_.core().place(run);
  if (stream_.storage()) stream_.storage()->published({});
}

void StreamImporter::track(const TrackOperation& operation) {
  if (stream_.replica()) return stream_.replica()->log(operation);
  stream_.publisher().track(operation);
  if (stream_.storage()) stream_.storage()->log_tracking(operation, [](bool /*is_durable*/) {});
}

void StreamImporter::complete(const CopyEntries& part, const QueueCaller& caller) {
  for (const auto& [name, offset] : part.offsets) track({Tracked::kOffset, name, offset});
  for (const auto& [name, id] : part.publishers) track({Tracked::kPublishingId, name, id});
  if (!part.entries.empty())
    track({Tracked::kPublishingId, kTimeMark,
           std::ranges::max_element(part.entries, {}, &StreamMessage::time)->time});
  const auto answer = [&host = stream_.host(), id = stream_.id(), caller,
                       next = part.next](bool is_durable) {
    host.answer(caller, id,
                is_durable ? copied_up_to(next) : QueueAnswer{.status = QueueStatus::kNoLeader});
  };
  const TrackOperation mark{Tracked::kPublishingId, kCopiedMark, part.next};
  if (Replica* const replica = stream_.replica()) {
    replica->log(mark);
    return replica->when_committed([this, answer] {
      is_busy_ = false;
      answer(true);
    });
  }
  is_busy_ = false;
  stream_.publisher().track(mark);
  stream_.storage() ? stream_.storage()->log_tracking(mark, answer) : answer(true);
}

}  // namespace coney
