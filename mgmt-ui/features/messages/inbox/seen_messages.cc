#include "mgmt-ui/features/messages/inbox/seen_messages.h"

#include <fmt/format.h>

#include <algorithm>
#include <cassert>
#include <charconv>

#include "mgmt-ui/features/messages/browse/message_cursor.h"

namespace coney::management::inbox {
namespace {

std::string_view take_part(std::string_view& text) {
  const std::string_view part = text.substr(0, text.find('.'));
  text.remove_prefix(std::min(text.size(), part.size() + 1));
  return part;
}

std::uint64_t take_hex(std::string_view& text) {
  const std::string_view part = take_part(text);
  std::uint64_t number = 0;
  std::from_chars(part.data(), part.data() + part.size(), number, 16);
  return number;
}

}  // namespace

// A malformed part is read as 0, and is noticed because the result has another text.
std::optional<SeenMessages> SeenMessages::parse(std::string_view text) {
  std::string_view rest = text;
  SeenMessages seen(take_hex(rest));
  seen.count_ = take_hex(rest);
  seen.front_ = parse_cursor(take_part(rest)).value_or(MessagePlace{});
  while (!rest.empty()) {
    const MessagePlace place = parse_cursor(take_part(rest)).value_or(MessagePlace{});
    seen.anchors_[place.level] = {place.position, take_hex(rest)};
  }
  if (seen.count_ == 0 || seen.count_ > kMostSeen || !seen.covers(seen.front_) ||
      seen.anchors_.rbegin()->first != seen.front_.level || seen.text() != text)
    return std::nullopt;
  return seen;
}

std::string SeenMessages::text() const {
  std::string text = fmt::format("{:016x}.{:x}.{}", group_, count_, cursor_text(front_));
  for (const auto& [level, anchor] : anchors_)
    text += fmt::format(".{}.{:016x}", cursor_text({level, anchor.position}), anchor.fingerprint);
  return text;
}

void SeenMessages::add(MessagePlace place, std::uint64_t fingerprint) {
  ++count_;
  front_ = place;
  anchors_.try_emplace(place.level, Anchor{place.position, fingerprint});
}

MessagePlace SeenMessages::end() const {
  assert(!anchors_.empty());
  return {anchors_.begin()->first, anchors_.begin()->second.position + 1};
}

bool SeenMessages::covers(MessagePlace place) const {
  const auto anchor = anchors_.find(place.level);
  return anchor != anchors_.end() && place.position <= anchor->second.position &&
         (place.level != front_.level || place.position >= front_.position);
}

// There are more messages if a consumer has returned some that it held during the listing.
bool SeenMessages::includes(const SeenMessages& present) const {
  return present.count_ <= count_ &&
         std::ranges::all_of(present.anchors_, [this](const auto& lane) {
           return anchors_.at(lane.first) == lane.second;
         });
}

}  // namespace coney::management::inbox
