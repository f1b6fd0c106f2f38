#include "tests/sim/cluster/streams/stream_reader.h"

#include "tests/sim/cluster/protocols/amqp10_messages.h"

namespace coney::sim::cluster {
namespace {

using StartKind = streams::Start::Kind;

// The offsets that a reader has not got.
struct Gap {
  const World& world;
  const Queue& stream;
  Reading reading;
  Time wanted_since;
  std::uint64_t begin, end;

  bool wants(MessageId id) const {
    const Message& message = world.ledger[id];
    if (message.published_at <= wanted_since) return false;
    if (!reading.filter) return true;
    return message.has_headers ? filter_value_of(id) == reading.filter : reading.matches_unfiltered;
  }

  // Retention deletes from the front, so the last message that is wanted decides.
  void operator()() const {
    auto at = std::reverse_iterator(stream.offsets.lower_bound(static_cast<std::int64_t>(end)));
    for (; at != stream.offsets.rend() && at->first >= static_cast<std::int64_t>(begin); ++at) {
      if (!wants(at->second)) continue;
      if (world.ledger.may_have_dropped(stream, world.ledger[at->second])) return;
      violate(2, "a reader of {} has missed message {} at offset {}, in a gap from {} to {}",
              stream.name, at->second, at->first, begin, end);
    }
  }
};

}  // namespace

std::uint64_t known_end(const Queue& stream) {
  return stream.offsets.empty() ? 0
                                : static_cast<std::uint64_t>(stream.offsets.rbegin()->first + 1);
}

StreamReader::StreamReader(World& world, Queue& stream, Reading reading)
    : world_(world), stream_(stream), reading_(std::move(reading)) {}

// ---- subscriptions ----

streams::Properties StreamReader::properties() const {
  if (!reading_.filter) return {};
  return {{"filter.0", *reading_.filter},
          {"match-unfiltered", reading_.matches_unfiltered ? "true" : "false"}};
}

streams::Start StreamReader::begin_subscription() {
  is_first_chunk_ = true;
  const StartKind kind = reading_.start.kind;
  if (kind == StartKind::kOffset) next_ = reading_.start.value;
  if (kind == StartKind::kNext) next_ = known_end(stream_);
  if (kind == StartKind::kLast) next_ = std::max<std::uint64_t>(known_end(stream_), 1) - 1;
  return reading_.start;
}

StreamClient::LinkId StreamReader::subscribe(StreamClient& client, std::uint16_t credit) {
  const streams::Start start = begin_subscription();
  trace(Verbosity::kLogs, "subscribes to {} at {} from {} {}", stream_.name, client.node().name(),
        static_cast<int>(start.kind), start.value);
  const auto link = client.subscribe(stream_, start, credit, properties(),
                                     [this](const streams::Frame& frame) { take(frame.chunk); });
  if (start.kind != StartKind::kFirst && start.kind != StartKind::kOffset) wanted_since_ = now();
  return link;
}

// A reader that may skip the last messages cannot tell when it has reached the end.
bool StreamReader::read_to_end(StreamClient& client, StreamClient::LinkId link) {
  const std::uint64_t known = known_end(stream_), end = client.end_of(stream_);
  const bool is_whole = !world_.may_be_gone(stream_) && !world_.may_have_holes(stream_);
  if (end < known && is_whole && !reading_.is_of_backup)
    violate(2, "{} ends at offset {}, but has delivered offset {}", stream_.name, end, known - 1);
  const Time patience = wants_all() && is_whole ? 15s : 3s;
  for (read_at_ = now(); next_ < end && now() < read_at_ + patience;) {
    if (!client.has_link(link)) return false;
    client.top_up(link, 10);
    const Time before = read_at_;
    client.serve(now() + 500ms, [&] { return read_at_ != before; });
  }
  if (next_ < end && wants_all() && is_whole && stream_.purged_at < 0s &&
      client.begin_of(stream_) < end) {
    violate(8, "{} does not serve a reader of {} from offset {} to {}", client.node().name(),
            stream_.name, next_, end);
  }
  skip_to(end);
  return true;
}

// ---- chunks ----

void StreamReader::take(const streams::Chunk& chunk) {
  const std::uint64_t first = chunk.first_offset, end = first + chunk.records;
  trace(Verbosity::kMessages, "a chunk of {} has the offsets {} to {}", stream_.name, first, end);
  const bool may_overlap = std::exchange(is_first_chunk_, false);
  if ((end <= next_ || (first < next_ && !may_overlap)) && !world_.may_be_gone(stream_))
    violate(3, "{} delivers offset {} in place of {}", stream_.name, first, next_);
  skip_to(first);
  std::uint64_t offset = first;
  for (std::string& message : chunk.messages()) take_message(offset++, std::move(message));
  next_ = end;
  reading_.start = {StartKind::kOffset, end};
  read_at_ = now();
}

void StreamReader::take_message(std::uint64_t offset, std::string bytes) {
  const v10::Delivery delivery{.bytes = std::move(bytes)};
  const MessageId id = world_.ledger.id_of({.body = joined_body(delivery)});
  check_bare_message(world_, stream_, id, delivery);
  seen_.insert(id);
  if (!reading_.is_of_backup) world_.ledger.placed(stream_, static_cast<std::int64_t>(offset), id);
}

void StreamReader::skip_to(std::uint64_t offset) {
  const std::uint64_t from = std::exchange(next_, std::max(next_, offset));
  const bool may_begin_later = from == 0 && stream_.purged_at >= 0s;
  if (offset <= from || may_begin_later || reading_.is_of_backup || world_.may_be_gone(stream_))
    return;
  // The clock of the leader may have been behind when the messages came.
  if (reading_.start.kind == StartKind::kTime && world_.has_moved_clocks) return;
  if (wants_all() && !stream_.limits.any() && !world_.may_have_holes(stream_))
    violate(2, "{} delivers offset {} in place of {}", stream_.name, offset, from);
  if (world_.has_lost_only_log || stream_.has_lost_majority) return;
  world_.lasting_checks.emplace_back(Gap{world_, stream_, reading_, wanted_since_, from, offset});
}

}  // namespace coney::sim::cluster
