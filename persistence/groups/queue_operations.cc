#include "persistence/groups/queue_operations.h"

#include <algorithm>
#include <array>

namespace coney {
namespace {

enum class OperationKind : std::uint8_t {
  kPublish = 1,
  kRefuse,
  kSettle,
  kReturn,
  kState,
  kHorizon,
  kRetention,
  kAnnotate,
  kAccept,
  kTrack,
  kTrackTurn,  // It has a kind of its own, so that version 0.4.0 skips it.
  kClose,
};

constexpr std::size_t kLargeEntry = 4096;

// The flags of a TrackOperation.
constexpr std::uint64_t kTracksId = 1, kTracksValue = 2, kTrackFollows = 4;

// Collects the varints of an operation.
class Numbers {
 public:
  void put(std::uint64_t number) { end_ = encoding::store_varint(end_, number); }
  void put(const PublishOrigin& origin) {
    put(static_cast<std::uint64_t>(origin.proxy.node));
    put(origin.proxy.incarnation);
    put(origin.sequence);
    put(origin.answered);
  }
  std::string_view bytes() const {
    return {bytes_.data(), static_cast<std::size_t>(end_ - bytes_.data())};
  }

 private:
  std::array<char, 12 * encoding::kMaxVarint> bytes_;
  char* end_ = bytes_.data();
};

void append(std::string& to, OperationKind kind, const Numbers& numbers,
            std::string_view prefix = {}, std::string_view data = {}) {
  char head[1 + encoding::kMaxVarint];
  head[0] = static_cast<char>(kind);
  const std::size_t length = numbers.bytes().size() + prefix.size() + data.size();
  to.append(head, encoding::store_varint(head + 1, length));
  to.append(numbers.bytes()).append(prefix).append(data);
}

void append(std::string& to, const PublishOperation& publish) {
  Numbers numbers;
  numbers.put(publish.position);
  numbers.put(publish.origin);
  numbers.put(publish.facts.time);
  numbers.put(publish.facts.counts.returned);
  numbers.put(publish.facts.counts.acquired);
  numbers.put(std::uint64_t{publish.facts.further} * 2 + (publish.facts.redelivered ? 1 : 0));
  numbers.put(publish.prefix.size());
  append(to, OperationKind::kPublish, numbers, publish.prefix, publish.data);
}

void append(std::string& to, const RefuseOperation& refuse) {
  Numbers numbers;
  numbers.put(refuse.origin);
  append(to, OperationKind::kRefuse, numbers);
}

void append(std::string& to, const SettleOperation& settle) {
  Numbers numbers;
  numbers.put(settle.first);
  numbers.put(settle.count);
  append(to, OperationKind::kSettle, numbers);
}

void append(std::string& to, const ReturnOperation& given_back) {
  Numbers numbers;
  numbers.put(given_back.first);
  numbers.put(given_back.count);
  numbers.put(given_back.counts.returned);
  numbers.put(given_back.counts.acquired);
  numbers.put(given_back.ready_at);
  append(to, OperationKind::kReturn, numbers);
}

void append(std::string& to, const StateOperation& state) {
  std::string ranges;
  for (const PositionRange& range : state.live) {
    Numbers numbers;
    numbers.put(range.first);
    numbers.put(range.last - range.first);
    ranges.append(numbers.bytes());
  }
  Numbers numbers;
  numbers.put(state.next);
  append(to, OperationKind::kState, numbers, ranges);
}

void append(std::string& to, const HorizonOperation& horizon) {
  std::string ends;
  for (const QueuePosition end : horizon.ends) {
    Numbers numbers;
    numbers.put(end);
    ends.append(numbers.bytes());
  }
  Numbers numbers;
  numbers.put(horizon.term);
  append(to, OperationKind::kHorizon, numbers, ends);
}

void append(std::string& to, const RetentionOperation& retention) {
  Numbers numbers;
  numbers.put(retention.first);
  append(to, OperationKind::kRetention, numbers);
}

void append(std::string& to, const AnnotateOperation& annotate) {
  Numbers numbers;
  numbers.put(annotate.position);
  append(to, OperationKind::kAnnotate, numbers, annotate.annotations);
}

void append(std::string& to, const AcceptOperation& accept) {
  Numbers numbers;
  numbers.put(accept.origin);
  append(to, OperationKind::kAccept, numbers);
}

void append(std::string& to, const TrackOperation& track) {
  Numbers numbers;
  numbers.put((track.kind == Tracked::kPublishingId ? kTracksId : 0) |
              (track.value ? kTracksValue : 0) | (track.follows ? kTrackFollows : 0));
  if (track.value) numbers.put(*track.value);
  if (track.follows) numbers.put(*track.follows);
  append(to, track.kind == Tracked::kTurn ? OperationKind::kTrackTurn : OperationKind::kTrack,
         numbers, track.name);
}

void append(std::string& to, const CloseOperation& /*close*/) {
  append(to, OperationKind::kClose, Numbers());
}

void read_origin(encoding::Cursor& from, PublishOrigin& origin) {
  origin.proxy.node = static_cast<NodeNumber>(from.varint());
  origin.proxy.incarnation = from.varint();
  origin.sequence = from.varint();
  origin.answered = from.varint();
}

DeliveryCounts read_counts(encoding::Cursor& from) {
  const auto returned = static_cast<std::uint32_t>(from.varint());
  return {returned, static_cast<std::uint32_t>(from.varint())};
}

// Decodes in place, because copying a struct that was just written field by field takes longer than
// decoding it.
void read_publish(encoding::Cursor& from, PublishOperation& publish) {
  publish.position = from.varint();
  read_origin(from, publish.origin);
  publish.facts.time = from.varint();
  publish.facts.counts = read_counts(from);
  const std::uint64_t both = from.varint();
  if (both / 2 > std::min<std::uint64_t>(place_of(publish.position), UINT32_MAX)) from.fail();
  publish.facts.redelivered = (both & 1) != 0;
  publish.facts.further = static_cast<std::uint32_t>(both / 2);
  publish.prefix = from.bytes(from.varint());
  publish.data = from.bytes(from.left());
}

// Fails if the range is empty or overflows the positions.
std::uint64_t read_count(encoding::Cursor& from, QueuePosition first) {
  const std::uint64_t count = from.varint();
  if (count == 0 || first + (count - 1) < first) from.fail();
  return count;
}

SettleOperation read_settle(encoding::Cursor& from) {
  const QueuePosition first = from.varint();
  return {first, read_count(from, first)};
}

ReturnOperation read_return(encoding::Cursor& from) {
  ReturnOperation given_back;
  given_back.first = from.varint();
  given_back.count = read_count(from, given_back.first);
  given_back.counts = read_counts(from);
  given_back.ready_at = from.varint();
  return given_back;
}

StateOperation read_state(encoding::Cursor& from) {
  StateOperation state{from.varint(), {}};
  while (from.left() > 0) {
    const QueuePosition first = from.varint();
    const QueuePosition last = first + from.varint();
    if (last < first || last >= state.next) from.fail();
    state.live.push_back({first, last});
  }
  return state;
}

HorizonOperation read_horizon(encoding::Cursor& from) {
  HorizonOperation horizon{from.varint(), {}};
  while (from.ok() && from.left() > 0) horizon.ends.push_back(from.varint());
  return horizon;
}

AnnotateOperation read_annotate(encoding::Cursor& from) {
  const QueuePosition position = from.varint();
  return {position, from.bytes(from.left())};
}

TrackOperation read_track(encoding::Cursor& from) {
  const std::uint64_t flags = from.varint();
  TrackOperation track{(flags & kTracksId) != 0 ? Tracked::kPublishingId : Tracked::kOffset, {}};
  if ((flags & kTracksValue) != 0) track.value = from.varint();
  if ((flags & kTrackFollows) != 0) track.follows = from.varint();
  track.name = from.bytes(from.left());
  return track;
}

// Returns false if the kind is unknown.
bool read(OperationKind kind, encoding::Cursor& from, QueueOperation& into) {
  switch (kind) {
    case OperationKind::kPublish:
      if (!std::holds_alternative<PublishOperation>(into)) into = PublishOperation{};
      read_publish(from, std::get<PublishOperation>(into));
      return true;
    case OperationKind::kRefuse:
      read_origin(from, into.emplace<RefuseOperation>().origin);
      return true;
    case OperationKind::kSettle:
      into = read_settle(from);
      return true;
    case OperationKind::kReturn:
      into = read_return(from);
      return true;
    case OperationKind::kState:
      into = read_state(from);
      return true;
    case OperationKind::kHorizon:
      into = read_horizon(from);
      return true;
    case OperationKind::kRetention:
      into = RetentionOperation{from.varint()};
      return true;
    case OperationKind::kAnnotate:
      into = read_annotate(from);
      return true;
    case OperationKind::kAccept:
      read_origin(from, into.emplace<AcceptOperation>().origin);
      return true;
    case OperationKind::kTrack:
      into = read_track(from);
      return true;
    case OperationKind::kTrackTurn:
      into.emplace<TrackOperation>(read_track(from)).kind = Tracked::kTurn;
      return true;
    case OperationKind::kClose:
      into = CloseOperation{};
      return true;
  }
  return false;
}

}  // namespace

void OperationWriter::add(const QueueOperation& operation) {
  if (bytes_.size() > kLargeEntry)
    bytes_.reserve(usual_ + usual_ / 8);  // Growing in steps would copy everything twice.
  std::visit([this](const auto& one) { append(bytes_, one); }, operation);
}

Payload OperationWriter::take() {
  if (bytes_.size() > kLargeEntry) usual_ = bytes_.size();
  if (bytes_.size() < bytes_.capacity() / 4) bytes_.shrink_to_fit();
  auto payload = std::make_shared<const std::string>(std::move(bytes_));
  bytes_.clear();
  return payload;
}

const QueueOperation* OperationReader::next() {
  while (cursor_.left() > 0) {
    const auto kind = static_cast<OperationKind>(cursor_.byte());
    const std::string_view bytes = cursor_.bytes(cursor_.varint());
    // An entry has left the CPU cache by the time that it is committed.
    __builtin_prefetch(bytes.data() + bytes.size());
    encoding::Cursor rest(bytes);
    if (!cursor_.ok()) return nullptr;
    const bool is_known = read(kind, rest, last_);
    if (!rest.ok()) return cursor_.fail(), nullptr;
    if (is_known) return &last_;
  }
  return nullptr;
}

}  // namespace coney
