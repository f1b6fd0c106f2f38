#include "broker/model/amqp10_message/deaths.h"

#include <algorithm>
#include <charconv>

#include "amqp/table.h"
#include "broker/model/amqp10_message/annotation_names.h"

namespace coney {
namespace {

namespace code = amqp10::code;

// Collects the elements of an array in their long encoding.
class ArrayOf {
 public:
  explicit ArrayOf(std::uint8_t element_code) : code_(element_code) {}

  void add(std::string_view data) {
    amqp::Encoder(elements_).long_string(data);
    ++count_;
  }
  void write(amqp10::Writer& to) const {
    std::string bytes;
    amqp::Encoder head(bytes);
    head.u8(code::kArray32);
    head.u32(static_cast<std::uint32_t>(sizeof count_ + sizeof code_ + elements_.size()));
    head.u32(count_);
    head.u8(code_);
    to.value(amqp10::Value::of(bytes += elements_));
  }

 private:
  const std::uint8_t code_;
  std::uint32_t count_ = 0;
  std::string elements_;
};

std::string_view death_text(const amqp::Table& entry, std::string_view key) {
  const amqp::Value* value = entry.find(key);
  return value && value->as_string() ? std::string_view(*value->as_string()) : "";
}

void write_routing_keys(amqp10::Writer& to, const amqp::Value* keys) {
  ArrayOf strings(code::kString32);
  if (keys && keys->as_array()) {
    for (const amqp::Value& key : *keys->as_array()) {
      if (key.as_string() && amqp::is_utf8(*key.as_string())) strings.add(*key.as_string());
    }
  }
  strings.write(to);
}

// Returns the count and the entries of a map.
std::string death_as_map(const amqp::Table& entry, amqp::Decoder& times) {
  constexpr std::uint32_t kItemsWithoutTtl = 14;
  const amqp::Value *count = entry.find("count"), *time = entry.find("time");
  const auto* seconds = time ? std::get_if<std::uint64_t>(&time->data) : nullptr;
  std::uint64_t first = times.u64(), last = times.u64();
  if (first == 0 && seconds) first = *seconds * 1000;
  if (last == 0) last = first;
  const std::string_view expiration = death_text(entry, "original-expiration");
  std::uint64_t ttl = 0;
  const bool has_ttl = std::from_chars(expiration.begin(), expiration.end(), ttl).ec == std::errc();

  std::string map;
  amqp::Encoder(map).u32(kItemsWithoutTtl + (has_ttl ? 2 : 0));
  amqp10::Writer to(map);
  const auto key = [&to](std::string_view name) -> amqp10::Writer& { return to.symbol(name), to; };
  if (has_ttl)
    key("ttl").uint32(static_cast<std::uint32_t>(std::min<std::uint64_t>(ttl, UINT32_MAX)));
  key("queue").string(death_text(entry, "queue"));
  key("reason").symbol(death_text(entry, "reason"));
  key("count").uint64(static_cast<std::uint64_t>(count ? count->as_integer().value_or(0) : 0));
  key("first-time").timestamp(static_cast<std::int64_t>(first));
  key("last-time").timestamp(static_cast<std::int64_t>(last));
  key("exchange").string(death_text(entry, "exchange"));
  write_routing_keys(key("routing-keys"), entry.find("routing-keys"));
  return map;
}

amqp::Table death_as_table(const amqp10::Value& map) {
  const auto field = [&map](std::string_view key) {
    return map.find(key).value_or(amqp10::Value());
  };
  const auto text = [&field](std::string_view key) {
    return amqp::Value::text(field(key).as_text().value_or(""));
  };
  amqp::Array keys;
  for (amqp10::Items all = field("routing-keys").items(); all.left() != 0;) {
    if (const auto key = all.next().as_text()) keys.push_back(amqp::Value::text(*key));
  }
  const std::int64_t seconds = field("first-time").as_timestamp().value_or(0) / 1000;
  amqp::Table entry;
  if (const auto ttl = field("ttl").as_unsigned())
    entry.append("original-expiration", amqp::Value::text(std::to_string(*ttl)));
  entry.append("count", amqp::Value::int64(field("count").as_integer().value_or(0)));
  entry.append("reason", text("reason"));
  entry.append("queue", text("queue"));
  entry.append("time", amqp::Value::timestamp(static_cast<std::uint64_t>(seconds)));
  entry.append("exchange", text("exchange"));
  entry.append("routing-keys", amqp::Value::array(std::move(keys)));
  return entry;
}

}  // namespace

void write_deaths(amqp10::Writer& to, const HeaderValue& header, std::string_view times) {
  ArrayOf maps(code::kMap32);
  amqp::Decoder time_list(times);
  for (amqp::Decoder entries(header.tag == 'A' ? header.data : ""); !entries.at_end();) {
    const HeaderValue entry = read_header_value(entries);
    if (entry.tag != 'F') continue;
    if (const auto table = amqp::decode_table(entry.data))
      maps.add(death_as_map(*table, time_list));
  }
  maps.write(to);
}

// An entry takes about a hundred bytes however little its map says, so their number is limited.
void append_deaths_header(std::string& table, const amqp10::Value& deaths) {
  constexpr std::size_t kMostDeaths = 1000;
  if (deaths.type() != amqp10::Type::kArray) return;
  amqp::Array entries;
  for (amqp10::Items all = deaths.items(); all.left() != 0 && entries.size() != kMostDeaths;) {
    const amqp10::Value each = all.next();
    if (each.type() != amqp10::Type::kMap) return;
    entries.push_back(amqp::Value::table(death_as_table(each)));
  }
  amqp::Encoder(table).short_string(annotation::kDeathsHeader);
  amqp::encode_value(table, amqp::Value::array(std::move(entries)));
}

}  // namespace coney
