#include "broker/queue/wire/call_coding.h"

#include "broker/queue/wire/peer_parts.h"

namespace coney {

void visit_parts(auto& fields, Part<QueueStatistics> auto& one) {
  fields(one.counters);
  fields(one.gauges);
}

namespace {

// No node has this number, so decoding never turns an id into a local one (node 0).
constexpr NodeNumber kNoNode{255};

template <typename Part>
void visit_whole(auto& fields, Part& part) {
  fields(part);
  if constexpr (std::is_same_v<Part, ProxyCall>) {
    if (auto* call = std::get_if<QueueCall>(&part)) visit_additions(fields, *call);
  } else if constexpr (requires { visit_additions(fields, part); }) {
    visit_additions(fields, part);
  }
}

template <typename... Parts>
Payload encode(const Parts&... parts) {
  PeerWriter fields(kNoNode);
  (visit_whole(fields, parts), ...);
  return std::make_shared<const std::string>(fields.take());
}

template <typename Part>
std::optional<Part> decode(std::string_view bytes) {
  PeerReader fields(bytes, kNoNode);
  Part part{};
  visit_whole(fields, part);
  return fields.ok() ? std::optional(std::move(part)) : std::nullopt;
}

}  // namespace

// The first byte is the index in ProxyCall.
Payload encode_call(const QueueCall& call) {
  return encode(std::uint8_t{0}, call);
}

Payload encode_call(const BrowseCall& call) {
  return encode(std::uint8_t{1}, call);
}

std::optional<ProxyCall> decode_call(std::string_view bytes) {
  return decode<ProxyCall>(bytes);
}

Payload encode_answer(const QueueAnswer& answer) {
  return encode(answer);
}
std::optional<QueueAnswer> decode_answer(std::string_view bytes) {
  return decode<QueueAnswer>(bytes);
}

Payload encode_slice(BrowseSlice slice) {
  if (slice.chunk) {
    std::uint64_t unreadable = 0;
    slice.messages = messages_of(*slice.chunk, unreadable);
    slice.chunk.reset();
  }
  return encode(slice);
}
std::optional<BrowseSlice> decode_slice(std::string_view bytes) {
  return decode<BrowseSlice>(bytes);
}

Payload encode_statistics(const QueueStatistics& statistics) {
  return encode(statistics);
}
std::optional<QueueStatistics> decode_statistics(std::string_view bytes) {
  return decode<QueueStatistics>(bytes);
}

}  // namespace coney
