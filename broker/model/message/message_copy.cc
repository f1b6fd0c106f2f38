#include "broker/model/message/message_copy.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <tuple>
#include <vector>

#include "amqp/properties.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/header_value.h"

namespace coney {
namespace {

HeaderList headers_in(std::string_view content_header) {
  const auto list = amqp::PropertyList::decode(content_header.substr(amqp::kContentHeaderSize));
  return read_headers(list ? list->headers.value_or("") : "");
}

// Returns the names in `known`, and those of the headers that differ, as the trailer keeps them.
std::string with_changed_headers(std::string_view known, std::string_view before,
                                 std::string_view after) {
  const auto precedes = [](const Header& one, const Header& other) {
    return std::tie(one.key, one.value.tag, one.value.data) <
           std::tie(other.key, other.value.tag, other.value.data);
  };
  const HeaderList old_headers = headers_in(before), new_headers = headers_in(after);
  std::vector<Header> different;
  std::set_symmetric_difference(old_headers.begin(), old_headers.end(), new_headers.begin(),
                                new_headers.end(), std::back_inserter(different), precedes);
  std::vector<std::string_view> names;
  for (amqp::Decoder from(known); !from.at_end();) names.push_back(from.short_string());
  for (const Header& each : different) names.push_back(each.key);
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  std::string encoded;
  for (const std::string_view name : names) amqp::Encoder(encoded).short_string(name);
  return encoded;
}

}  // namespace

MessageCopy::MessageCopy(const Message& original)
    : exchange(original.exchange()),
      routing_key(original.routing_key()),
      header(original.header()),
      trailer(original.trailer()),
      body(original.body()),
      persistent(original.persistent()),
      has_died(original.has_died()),
      has_one_key(original.has_one_key()),
      original_(original) {}

void MessageCopy::readdress(std::string_view key) {
  routing_key = key;
  if (!Amqp10Trailer::read(trailer)) trailer = {};
}

MessageRef MessageCopy::finish() const {
  std::optional<Amqp10Trailer> kept = Amqp10Trailer::read(trailer);
  if (!kept) return finish_with(trailer);
  std::string changed, bytes;
  if (header != original_.header()) {
    changed = with_changed_headers(kept->changed_headers, original_.header(), header);
    kept->changed_headers = changed;
  }
  kept->has_one_key = has_died && has_one_key;
  kept->write(bytes);
  return finish_with(bytes);
}

MessageRef MessageCopy::finish_with(std::string_view final_trailer) const {
  MessageBuilder builder(exchange, routing_key, header, body.size(), persistent, final_trailer);
  builder.append(body);
  if (has_died) builder.mark_died(has_one_key);
  return builder.finish();
}

}  // namespace coney
