#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "broker/model/amqp10_message/delivered_sections.h"
#include "broker/model/amqp10_message/run_messages.h"
#include "broker/model/message/stream_run.h"
#include "broker/queue/stream/stream_header.h"
#include "protocols/amqp10/sections.h"
#include "protocols/stream/compression.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

inline constexpr std::uint32_t kMostUnpacked = 1 << 16;

// Consumers of every protocol can be given the message.
inline void check_unpacked(const Message& message, const Config& config) {
  using amqp::fuzz::check;
  check(!StreamRun::of(message), "a run holds no run");
  std::string header;
  write_stream_header(header, message.header(), 7);
  check(bool(amqp::PropertyList::decode(std::string_view(header).substr(amqp::kContentHeaderSize))),
        "the properties for 0-9-1 are well-formed");
  DeliveredSections parts(config.amqp10);
  parts.take(message, {.stream_offset = 7});
  const std::string payload = std::string(parts.front()).append(parts.body()).append(parts.back());
  amqp10::Sections sections;
  check(!amqp10::split_message(payload, sections), "the sections for 1.0 are well-formed");
}

// The input is the entries of a run, as far as they are whole and have messages.
inline void stream_run(std::string_view input) {
  using amqp::fuzz::check;
  static const Config config = [] {
    Config small;
    small.amqp10.max_message_size = kMostUnpacked;
    return small;
  }();
  StreamRun run;
  std::size_t size = 0;
  for (std::string_view rest = input; const auto entry = stream_protocol::take_entry(rest);) {
    if (entry->messages == 0 || run.messages + entry->messages > 1000) break;
    run.messages += entry->messages;
    ++run.entries;
    size += entry->whole.size();
    const auto plain = decompress(entry->compression, entry->data, 1000);
    check(!plain || plain->size() <= 1000, "nothing is unpacked beyond the limit");
  }
  if (run.entries == 0) return;
  const MessageRef stored = run.with_body(input.substr(0, size));
  check(unpacked_size_of(*stored, config) <= size + kMostUnpacked, "the work has a limit");
  const std::vector<MessageRef> messages = messages_in_run(*stored, "s", config);
  check(messages.size() == run.messages && messages.front(), "each offset has an element");
  for (const MessageRef& message : messages) {
    if (message) check_unpacked(*message, config);
  }
}

}  // namespace coney::fuzz
