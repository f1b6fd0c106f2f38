#include "broker/protocols/mqtt/state/keyed_index.h"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>
#include <charconv>
#include <tuple>

#include "amqp/properties.h"

namespace coney {
namespace {

constexpr std::uint8_t kKeyedFormat = 1;
constexpr std::uint64_t kBytesPerGarbage = 128;  // Besides those of its message.

// A stamp from a lost history may be beyond the message's position.
KeyVersion version_by_time(std::string_view stamp, QueuePosition position) {
  KeyVersion version{position, UINT64_MAX};
  if (const std::size_t dot = stamp.find('.'); dot != std::string_view::npos) {
    std::from_chars(stamp.data(), stamp.data() + dot, version.epoch);
    std::from_chars(stamp.data() + dot + 1, stamp.data() + stamp.size(), version.nonce);
  }
  return {std::min(version.epoch, position), version.nonce};
}

}  // namespace

// The priority keeps all messages in one lane, even under a leader that does not know the queue.
MessageRef KeyedRecord::encode(std::optional<KeyVersion> stamp) const {
  std::string head, header;
  amqp::Encoder to(head);
  to.u8(kKeyedFormat);
  to.u8(value ? 0 : 1);
  to.u64(version.epoch);
  to.u64(version.nonce);
  to.long_string(key);
  const std::size_t size = head.size() + value.value_or("").size();
  amqp::encode_content_header(header, size, {.delivery_mode = 2, .priority = 0});
  MessageBuilder builder("", stamp ? fmt::format("{}.{}", stamp->epoch, stamp->nonce) : "", header,
                         size, true);
  builder.append(head);
  builder.append(value.value_or(""));
  return builder.finish();
}

std::optional<KeyedRecord> KeyedRecord::decode(const Message& message) {
  amqp::Decoder from(message.body());
  if (from.u8() != kKeyedFormat) return std::nullopt;
  const bool is_tombstone = from.u8() != 0;
  KeyedRecord record;
  record.version = {from.u64(), from.u64()};
  record.key = from.long_string();
  if (!is_tombstone) record.value = from.rest();
  return from.ok() ? std::optional(record) : std::nullopt;
}

const KeyedIndex::Entry* KeyedIndex::find(std::string_view key) const {
  const auto found = entries_.find(key);
  return found == entries_.end() || found->second.is_tombstone ? nullptr : &found->second;
}

std::optional<KeyedIndex::Replaced> KeyedIndex::apply(QueuePosition position,
                                                      const MessageRef& message,
                                                      std::uint64_t now) {
  if (position != kNotLogged) end_ = std::max(end_, position + 1);
  const auto record = KeyedRecord::decode(*message);
  if (!record) return std::nullopt;
  highest_epoch_ = std::max(highest_epoch_, record->version.epoch);
  Entry entry{record->version, position, static_cast<std::uint32_t>(message->body().size()),
              !record->value};
  if (topics_ && entry.version == KeyVersion{})
    entry.version = version_by_time(message->routing_key(), position);
  const auto [at, is_new] = entries_.try_emplace(std::string(record->key));
  Entry& known = at->second;
  // Adding 1 puts kNotLogged first: what is logged with the same version was written later.
  const bool loses =
      !is_new && position != kNotLogged &&
      std::tuple(entry.version, position + 1) <= std::tuple(known.version, known.position + 1);
  Replaced replaced{record->key};
  if (!loses && !is_new && !known.is_tombstone) {
    uncount(known);
    if (topics_) topics_->remove(at->first, known.position);
    discard(known, record->key, now);
    replaced.before = known;
  }
  if (loses || entry.is_tombstone) discard(entry, record->key, now);
  if (loses && known.is_tombstone && !entry.is_tombstone && position > known.position)
    put_last(known);
  if (loses) return std::nullopt;
  if (!entry.is_tombstone) {
    if (topics_) topics_->add(at->first, position);
    ++count_;
    bytes_ += entry.size;
    if (!admits_ || position == kNotLogged || admits_(entry.size)) entry.message = message;
    cached_ += entry.message ? entry.size : 0;
  }
  known = std::move(entry);
  if (known.is_tombstone && position == kNotLogged) entries_.erase(at);
  return replaced;
}

void KeyedIndex::uncache(std::size_t most) {
  auto at = entries_.lower_bound(next_uncached_);
  for (; at != entries_.end() && most != 0; ++at, --most) {
    Entry& entry = at->second;
    if (!entry.message || entry.position == kNotLogged) continue;
    cached_ -= entry.size;
    entry.message.reset();
  }
  next_uncached_ = at == entries_.end() ? "" : at->first;
}

void KeyedIndex::uncount(const Entry& entry) {
  --count_;
  bytes_ -= entry.size;
  cached_ -= entry.message ? entry.size : 0;
}

void KeyedIndex::discard(const Entry& entry, std::string_view key, std::uint64_t now) {
  if (entry.position == kNotLogged) return;
  garbage_.push_back({{entry.position, entry.size, true}, now});
  garbage_bytes_ += entry.size + kBytesPerGarbage;
  if (entry.is_tombstone) garbage_.back().tombstone_of = key;
}

// A tombstone has to outlast a late value that it hides, so the two change places.
void KeyedIndex::put_last(const Entry& tombstone) {
  const auto found = std::find_if(
      garbage_.begin(), garbage_.end(),
      [&tombstone](const Garbage& each) { return each.message.position == tombstone.position; });
  if (found == garbage_.end()) return;
  found->since = garbage_.back().since;
  std::swap(*found, garbage_.back());
}

void KeyedIndex::sort_garbage() {
  // A tombstone may hide a value that follows it.
  const auto rank_of = [this](const Garbage& each) {
    return std::tuple(each.tombstone_of.has_value(), each.message.position + 1 == end_,
                      each.message.position);
  };
  std::sort(garbage_.begin(), garbage_.end(),
            [&rank_of](const Garbage& a, const Garbage& b) { return rank_of(a) < rank_of(b); });
}

std::vector<ReadyMessage> KeyedIndex::due_garbage(std::uint64_t since, std::size_t most) const {
  std::vector<ReadyMessage> due;
  for (const Garbage& each : garbage_) {
    if (due.size() == most || each.since > since || each.message.position + 1 == end_) break;
    due.push_back(each.message);
  }
  std::ranges::sort(due, {}, &ReadyMessage::position);
  return due;
}

void KeyedIndex::forget_garbage(std::size_t count) {
  assert(count <= garbage_.size());
  for (; count != 0; --count, garbage_.pop_front()) {
    const Garbage& gone = garbage_.front();
    garbage_bytes_ -= gone.message.body_bytes + kBytesPerGarbage;
    const auto at = gone.tombstone_of ? entries_.find(*gone.tombstone_of) : entries_.end();
    if (at != entries_.end() && at->second.position == gone.message.position) entries_.erase(at);
  }
}

}  // namespace coney
