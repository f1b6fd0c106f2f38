#include "broker/queue/local/added_annotations.h"

#include <algorithm>

#include "broker/model/amqp10_message/annotations.h"
#include "protocols/amqp10/value.h"

namespace coney {

// RabbitMQ takes a plain number too.
std::optional<std::uint64_t> delivery_time_in(std::string_view annotations) {
  const auto value = amqp10::Value::of(annotations).find("x-opt-delivery-time");
  if (!value) return std::nullopt;
  const auto time = value->as_timestamp() ? value->as_timestamp() : value->as_integer();
  if (!time) return std::nullopt;
  return static_cast<std::uint64_t>(std::max<std::int64_t>(*time, 0));
}

std::string AddedAnnotations::merged(QueuePosition position, std::string_view newer) const {
  const auto older = entries_.find(position);
  return older == entries_.end() ? std::string(newer)
                                 : merged_annotations(older->second.map, newer);
}

bool AddedAnnotations::has_room_for(QueuePosition position, std::string_view map) {
  const auto fits = [&] {
    const auto older = entries_.find(position);
    const std::size_t freed = older == entries_.end() ? 0 : memory_of(older->second.map);
    return bytes_ - freed + memory_of(map) <= kMostBytes;
  };
  if (!fits()) sweep(memory_of(map) / 16);
  return fits();
}

void AddedAnnotations::put(QueuePosition position, std::string map, LogEpoch epoch) {
  sweep(4);
  if (const auto older = entries_.find(position); older != entries_.end()) erase(older);
  bytes_ += memory_of(map);
  entries_.emplace(position, Entry{std::move(map), epoch});
}

bool AddedAnnotations::has_any_in(PositionRange positions) const {
  const auto found = entries_.lower_bound(positions.first);
  return found != entries_.end() && found->first <= positions.last;
}

MessageRef AddedAnnotations::applied_to(QueuePosition position, MessageRef message) const {
  const auto found = entries_.find(position);
  if (found == entries_.end()) return message;
  return with_annotations(*message, found->second.map);
}

AddedAnnotations::Entries& AddedAnnotations::live() {
  sweep(entries_.size());
  return entries_;
}

void AddedAnnotations::sweep(std::size_t count) {
  auto at = entries_.lower_bound(next_swept_);
  for (count = std::min(count, entries_.size()); count != 0; --count) {
    if (at == entries_.end()) at = entries_.begin();
    at = is_needed_(at->first) ? std::next(at) : erase(at);
  }
  next_swept_ = at == entries_.end() ? 0 : at->first;
}

void AddedAnnotations::forget_if(const std::function<bool(QueuePosition)>& is_gone) {
  for (auto at = entries_.begin(); at != entries_.end();)
    at = is_gone(at->first) ? erase(at) : std::next(at);
}

AddedAnnotations::Entries::iterator AddedAnnotations::erase(Entries::iterator at) {
  bytes_ -= memory_of(at->second.map);
  return entries_.erase(at);
}

}  // namespace coney
