#include "broker/queue/core/message_label.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>

#include "broker/model/amqp10_message/value_conversion.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/header_value.h"
#include "broker/model/message/message_draft.h"

namespace coney {

namespace {

constexpr std::int64_t kLatestTime = 253'402'300'799'999;  // The end of the year 9999.

std::uint64_t clamped_time(std::int64_t time) {
  return static_cast<std::uint64_t>(std::clamp<std::int64_t>(time, 0, kLatestTime));
}

class TimeText {
 public:
  explicit TimeText(std::string_view text) : rest_(text) {}

  bool is_whole() const { return is_valid_ && rest_.empty(); }
  bool has_digit() const { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9'; }
  bool skips(std::string_view any_of) {
    if (rest_.empty() || !any_of.contains(rest_[0])) return false;
    rest_.remove_prefix(1);
    return true;
  }
  std::int64_t number(std::size_t digits, std::int64_t most) {
    std::int64_t value = 0;
    for (; digits != 0 && has_digit(); --digits, rest_.remove_prefix(1))
      value = std::min(value * 10 + (rest_[0] - '0'), kLatestTime);
    is_valid_ = is_valid_ && digits == 0 && value <= most;
    return value;
  }
  std::int64_t days() {
    const std::chrono::year year(static_cast<int>(number(4, 9999)));
    skips("-");
    const auto month = static_cast<int>(number(2, 12));
    skips("-");
    const std::chrono::year_month_day date = year / month / static_cast<int>(number(2, 31));
    is_valid_ = is_valid_ && date.ok();
    return is_valid_ ? std::chrono::sys_days(date).time_since_epoch().count() : 0;
  }
  // Hours, perhaps with minutes and seconds, as milliseconds.
  std::int64_t time_of_day() {
    std::int64_t time = number(2, 24) * 3'600'000;
    for (const std::int64_t unit : {60'000, 1000}) {
      if (!skips(":") && !has_digit()) return time;
      time += number(2, unit == 1000 ? 60 : 59) * unit;
    }
    if (!skips(".,")) return time;
    for (std::int64_t unit = 100; unit != 0 && has_digit(); unit /= 10) time += number(1, 9) * unit;
    bool has_more = false;
    while (has_digit()) has_more |= number(1, 9) != 0;
    return time + (has_more ? 1 : 0);
  }

 private:
  std::string_view rest_;
  bool is_valid_ = true;
};

HeaderValue header_named(const Message& message, std::string_view name) {
  for (amqp::Decoder from(property_list_of(message).headers.value_or("")); !from.at_end();) {
    const std::string_view key = from.short_string();
    const HeaderValue value = read_header_value(from);
    if (!from.ok()) break;
    if (key == name) return value;
  }
  return {};
}

// A timestamp of 0-9-1 has seconds, but some clients put milliseconds into it. One that was
// converted from AMQP 1.0 has lost its milliseconds.
std::uint64_t time_of_stamp(const Message& message, std::string_view name, std::int64_t stamp) {
  if (stamp <= 0 || stamp > kLatestTime / 1000) return clamped_time(stamp);
  const std::optional<Amqp10Trailer> trailer = Amqp10Trailer::of(message);
  if (!trailer) return clamped_time(stamp * 1000);
  for (amqp10::Reader from(trailer->annotations); !from.at_end();) {
    const amqp10::Value key = from.next(), value = from.next();
    if (key.data() == name && value.as_timestamp()) return clamped_time(*value.as_timestamp());
  }
  return clamped_time(stamp * 1000 + 999);
}

std::uint64_t time_in_header(const Message& message, std::string_view name, bool takes_any_type) {
  const HeaderValue value = header_named(message, name);
  if (const auto number = header_integer(value)) return clamped_time(*number);
  if (value.tag == 'T')
    return time_of_stamp(
        message, name,
        static_cast<std::int64_t>(amqp::wire::load<std::uint64_t>(value.data.data())));
  if (!takes_any_type) return 0;
  if (const auto number = header_real(value); number > 0)
    return static_cast<std::uint64_t>(std::min(std::ceil(*number), double{kLatestTime}));
  return value.tag == 'S' || value.tag == 'x' ? parse_delivery_time(value.data) : 0;
}

}  // namespace

std::uint64_t parse_delivery_time(std::string_view text) {
  TimeText digits(text), date(text);
  if (const std::int64_t time = digits.number(text.size(), kLatestTime); digits.is_whole())
    return clamped_time(time);
  std::int64_t time = date.days() * 86'400'000;
  if (!date.skips("Tt ")) return 0;
  time += date.time_of_day();
  if (date.skips("+")) {
    time -= date.time_of_day();
  } else if (date.skips("-")) {
    time += date.time_of_day();
  } else if (!date.skips("Zz")) {
    return 0;
  }
  return date.is_whole() ? clamped_time(time) : 0;
}

std::uint64_t delivery_time_of(const Message& message, std::string_view header, bool is_quorum) {
  const std::uint64_t time = header.empty() ? 0 : time_in_header(message, header, true);
  if (!is_quorum || !may_have_delivery_time(message)) return time;
  return std::max(time, time_in_header(message, kDeliveryTimeHeader, false));
}

std::string_view group_key_of(const Message& message, const GroupBy& by, std::string& buffer) {
  if (by.property) return (property_list_of(message).*by.property).value_or("");
  if (by.header.empty()) return message.routing_key();
  const HeaderValue value = header_named(message, by.header);
  if (const auto number = header_integer(value)) return buffer = std::to_string(*number);
  if (const auto number = header_real(value)) return buffer = fmt::format("{}", *number);
  if (value.tag == 't') return value.data[0] != 0 ? "true" : "false";
  return value.data;
}

}  // namespace coney
