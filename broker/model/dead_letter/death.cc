#include "broker/model/dead_letter/death.h"

#include <algorithm>

#include "amqp/properties.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/cc_header.h"
#include "broker/model/message/message_copy.h"
#include "broker/model/message/message_draft.h"
#include "broker/model/message/stored_message.h"

namespace coney {
namespace {

using amqp::Array;
using amqp::Table;
using amqp::Value;

constexpr std::string_view kDeaths = "x-death", kReplayed = "replayed";

amqp::PropertyList listed_properties(const Message& message) {
  if (message.header().size() < amqp::kContentHeaderSize) return {};
  auto list = amqp::PropertyList::decode(message.header().substr(amqp::kContentHeaderSize));
  return list ? *list : amqp::PropertyList{};
}

Table headers_of(const amqp::PropertyList& properties) {
  if (!properties.headers) return {};
  auto table = amqp::decode_table(*properties.headers);
  return table ? std::move(*table) : Table{};
}

std::string_view text_in(const Table& table, std::string_view key) {
  const Value* value = table.find(key);
  const std::string* text = value ? value->as_string() : nullptr;
  return text ? std::string_view(*text) : std::string_view{};
}

// The deaths in a header table; what is no table among them is left out.
Array deaths_in(const Table& headers) {
  const Value* value = headers.find(kDeaths);
  const Array* all = value ? value->as_array() : nullptr;
  Array deaths;
  if (!all) return deaths;
  std::copy_if(all->begin(), all->end(), std::back_inserter(deaths),
               [](const Value& one) { return one.as_table() != nullptr; });
  return deaths;
}

// As its receivers may know them.
std::vector<std::string_view> keys_of(const Message& message,
                                      const amqp::PropertyList& properties) {
  std::vector<std::string_view> keys{message.routing_key()};
  if (!properties.headers || message.has_one_key()) return keys;
  if (auto copies = read_carbon_copies(*properties.headers)) {
    keys.insert(keys.end(), copies->routing_keys.begin(), copies->routing_keys.end());
  }
  return keys;
}

Value new_death(const Message& message, const amqp::PropertyList& properties, const Death& death) {
  Table entry;
  if (properties.expiration) {
    entry.append("original-expiration", Value::text(*properties.expiration));
  }
  entry.append("count", Value::int64(1));
  entry.append("reason", Value::text(death_reason_name(death.reason)));
  entry.append("queue", Value::text(death.queue));
  entry.append("time", Value::timestamp(death.time));
  entry.append("exchange", Value::text(message.exchange()));
  Array keys;
  for (std::string_view key : keys_of(message, properties)) keys.push_back(Value::text(key));
  entry.append("routing-keys", Value::array(std::move(keys)));
  return Value::table(std::move(entry));
}

bool is_same_death(const Value& entry, const Death& death) {
  const Table& table = *entry.as_table();
  return text_in(table, "queue") == death.queue &&
         text_in(table, "reason") == death_reason_name(death.reason);
}

// In front: what the queue and reason had, counted once more, or a new entry. Returns the index
// that the entry had before, or nullopt if it is new.
std::optional<std::size_t> add_death(Array& deaths, const Message& message,
                                     const amqp::PropertyList& properties, const Death& death) {
  const auto at = std::find_if(deaths.begin(), deaths.end(), [&death](const Value& entry) {
    return is_same_death(entry, death);
  });
  if (at == deaths.end()) {
    deaths.insert(deaths.begin(), new_death(message, properties, death));
    return std::nullopt;
  }
  const auto index = static_cast<std::size_t>(at - deaths.begin());
  Table entry = *at->as_table();
  const Value* count = entry.find("count");
  const std::int64_t before = count ? count->as_integer().value_or(0) : 0;
  entry.set("count", Value::int64(before < INT64_MAX ? before + 1 : before));
  entry.erase(kReplayed);
  deaths.erase(at);
  deaths.insert(deaths.begin(), Value::table(std::move(entry)));
  return index;
}

// Moves the times in an Amqp10Trailer as add_death() has moved the entries. An entry that came from
// the publisher gets 0 as its first time.
std::string with_death_time(Amqp10Trailer trailer, bool keeps_deaths,
                            std::optional<std::size_t> old_index, const Death& death) {
  constexpr std::size_t kEntrySize = 2 * sizeof(std::uint64_t);
  const std::uint64_t now = death.time * 1000 + death.milliseconds;
  std::string others(keeps_deaths ? trailer.death_times : ""), times, bytes;
  std::uint64_t first = now;
  if (old_index) {
    const std::size_t at = std::min(*old_index * kEntrySize, others.size());
    first = amqp::Decoder(std::string_view(others).substr(at)).u64();
    others.erase(at, kEntrySize);
  }
  amqp::Encoder to(times);
  to.u64(first);
  to.u64(now);
  trailer.death_times = times += others;
  trailer.write(bytes);
  return bytes;
}

void name_death(Table& headers, std::string_view which, const Message& message,
                const Death& death) {
  const std::string prefix = "x-" + std::string(which) + "-death-";
  headers.set(prefix + "exchange", Value::text(message.exchange()));
  headers.set(prefix + "queue", Value::text(death.queue));
  headers.set(prefix + "reason", Value::text(death_reason_name(death.reason)));
}

std::optional<LastDeath> read_death(const Table& entry, const Message& message) {
  const Value* time = entry.find("time");
  const Value* keys = entry.find("routing-keys");
  const Array* list = keys ? keys->as_array() : nullptr;
  const std::string* key = list && !list->empty() ? list->front().as_string() : nullptr;
  LastDeath death{std::string(text_in(entry, "queue")), std::string(text_in(entry, "reason")),
                  time && time->tag == 'T' ? std::get<std::uint64_t>(time->data) : 0,
                  std::string(text_in(entry, "exchange")),
                  key ? *key : std::string(message.routing_key())};
  const std::size_t longest = std::max(
      {death.queue.size(), death.reason.size(), death.exchange.size(), death.routing_key.size()});
  if (death.queue.empty() || longest > UINT8_MAX) return std::nullopt;
  return death;
}

}  // namespace

std::string_view death_reason_name(DeathReason reason) {
  switch (reason) {
    case DeathReason::kRejected:
      return "rejected";
    case DeathReason::kExpired:
      return "expired";
    case DeathReason::kMaxLength:
      return "maxlen";
    case DeathReason::kDeliveryLimit:
      return "delivery_limit";
  }
  return "";
}

MessageRef after_death(const Message& message, const Death& death) {
  amqp::PropertyList properties = listed_properties(message);
  Table headers = headers_of(properties);
  const bool counts = message.has_died() || death.honours_publisher;
  Array deaths = counts ? deaths_in(headers) : Array{};
  const bool first = deaths.empty() || !headers.find("x-first-death-reason");
  const std::optional<std::size_t> old_index = add_death(deaths, message, properties, death);
  headers.set(kDeaths, Value::array(std::move(deaths)));
  if (first) name_death(headers, "first", message, death);
  name_death(headers, "last", message, death);
  headers.canonicalize();

  std::string encoded;
  amqp::encode_table(encoded, headers);
  properties.headers = std::string_view(encoded).substr(4);
  properties.expiration.reset();
  std::string header;
  amqp::encode_content_header(header, message.body().size(), properties);
  MessageCopy copy(message);
  copy.exchange = death.exchange;
  copy.header = header;
  copy.has_died = true;
  if (death.routing_key) {
    copy.readdress(*death.routing_key);
    copy.has_one_key = true;
  }
  std::string trailer;
  if (const auto of_amqp10 = Amqp10Trailer::of(message))
    copy.trailer = trailer = with_death_time(*of_amqp10, counts, old_index, death);
  return copy.finish();
}

std::optional<LastDeath> last_death(const Message& message) {
  const Array deaths = deaths_in(headers_of(listed_properties(message)));
  if (deaths.empty()) return std::nullopt;
  return read_death(*deaths.front().as_table(), message);
}

std::vector<LastDeath> all_deaths(const Message& message) {
  std::vector<LastDeath> deaths;
  for (const Value& entry : deaths_in(headers_of(listed_properties(message)))) {
    if (auto death = read_death(*entry.as_table(), message)) deaths.push_back(std::move(*death));
  }
  return deaths;
}

MessageRef revived(const Message& dead, const LastDeath& death) {
  // A header that a client has written must not pass for the broker's afterwards, so has_died
  // stays.
  MessageCopy copy(dead);
  copy.exchange = death.exchange;
  copy.routing_key = death.routing_key;
  return copy.finish();
}

MessageRef with_cycle_broken(MessageRef message, std::string_view queue) {
  MessageDraft draft(*message);
  Array deaths = deaths_in(draft.headers);
  bool has_changed = false;
  for (Value& entry : deaths) {
    Table table = *entry.as_table();
    if (text_in(table, "reason") == "rejected") break;
    if (text_in(table, "queue") == queue) continue;
    table.set(kReplayed, Value::boolean(true));
    entry = Value::table(std::move(table));
    has_changed = true;
  }
  if (!has_changed) return message;
  draft.headers.set(kDeaths, Value::array(std::move(deaths)));
  return message->persistent() ? StoredMessage::as_persistent(draft.finish()) : draft.finish();
}

std::vector<std::string_view> routing_keys_after_death(const Message& dead, const Death& death) {
  if (death.routing_key) return {dead.routing_key()};
  std::vector<std::string_view> keys = keys_of(dead, listed_properties(dead));
  append_routing_keys(dead.trailer(), keys);
  return keys;
}

std::vector<std::string> queues_that_end_cycle(const Message& dead) {
  std::vector<std::string> queues;
  for (const Value& entry : deaths_in(headers_of(listed_properties(dead)))) {
    const Table& table = *entry.as_table();
    if (text_in(table, "reason") == "rejected") break;
    if (!table.find(kReplayed)) queues.emplace_back(text_in(table, "queue"));
  }
  return queues;
}

}  // namespace coney
