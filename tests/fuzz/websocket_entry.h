#pragma once
// What the client of a WebSocket sends. The first byte selects the rules and the size of the parts.
// The rest is the HTTP request if it begins with "G", and otherwise frames.

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/websocket/upgrade_request.h"
#include "protocols/websocket/decoder.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

struct DecodedStream {
  std::string payload, pongs;
  std::optional<websocket::Ending> ending;

  bool is_faulty() const { return ending && !ending->fault.empty(); }
};

// Reads as a transport does, into a buffer of `part_size` bytes.
inline DecodedStream decode_in_parts(std::string_view wire, std::size_t part_size,
                                     websocket::DecoderRules rules = {}) {
  websocket::Decoder decoder(rules);
  DecodedStream decoded;
  std::vector<char> buffer(part_size);
  while (!decoder.ending() && (decoder.has_more() || !wire.empty())) {
    const std::size_t fresh = decoder.has_more() ? 0 : wire.copy(buffer.data(), buffer.size());
    wire.remove_prefix(fresh);
    decoded.payload.append(buffer.data(), decoder.decode(buffer, fresh));
    decoded.pongs += decoder.take_pongs();
  }
  decoded.ending = decoder.ending();
  return decoded;
}

inline std::optional<UpgradeAnswer> answer_in_parts(std::string_view bytes, std::size_t part_size,
                                                    const WebSocketOptions& options) {
  UpgradeRequest request;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(part_size, bytes.size()))) {
    if (auto answer = request.take(bytes.substr(0, part_size), options)) return answer;
  }
  return std::nullopt;
}

inline void websocket_request(std::string_view bytes, std::size_t part_size) {
  using amqp::fuzz::check;
  const WebSocketOptions options{.origins = {"https://example.com"},
                                 .subprotocols = {"mqtt"},
                                 .compresses = true,
                                 .takes_http_login = true};
  const auto whole = answer_in_parts(bytes, bytes.size(), options);
  const auto split = answer_in_parts(bytes, part_size, options);
  check(whole.has_value() == split.has_value(), "a split does not hold the answer back");
  check(whole || bytes.size() < UpgradeRequest::kMaxSize, "an unfinished request is bounded");
  if (!whole || !split) return;
  check(whole->response == split->response, "a split does not change the answer");
  check(whole->refusal.empty() == whole->response.starts_with("HTTP/1.1 101 "),
        "only a refusal has a reason");
}

// How much payload precedes a fault, and which of two faults is found, may depend on the split.
inline void websocket_frames(std::string_view wire, std::size_t part_size,
                             websocket::DecoderRules rules) {
  using amqp::fuzz::check;
  const DecodedStream whole = decode_in_parts(wire, wire.size() + 1, rules);
  const DecodedStream split = decode_in_parts(wire, part_size, rules);
  check(whole.is_faulty() == split.is_faulty(), "a split neither hides nor causes a fault");
  check(rules.takes_compression || whole.payload.size() <= wire.size(), "payload does not grow");
  if (whole.is_faulty()) return;
  check(whole.payload == split.payload, "a split does not change the payload");
  check(whole.ending.has_value() == split.ending.has_value(), "a split does not hide the end");
  check(split.pongs.ends_with(whole.pongs), "the latest pings are answered");
}

inline void websocket_input(std::string_view input) {
  if (input.size() < 2) return;
  const auto choice = static_cast<unsigned char>(input.front());
  const std::size_t part_size = (choice >> 3U) + 1;
  input.remove_prefix(1);
  if (input.starts_with('G')) return websocket_request(input, part_size);
  websocket_frames(input, part_size,
                   {(choice & 1U) != 0, (choice & 2U) != 0, (choice & 4U) != 0 ? 200U : 100'000U});
}

}  // namespace coney::fuzz
