#pragma once
#include <string>
#include <string_view>

#include "protocols/stream/chunk.h"
#include "protocols/stream/commands.h"
#include "protocols/stream/published_entry.h"
#include "tests/fuzz/check.h"

namespace coney::stream_protocol::fuzz {

using amqp::fuzz::check;

// The fields are read as this command, whatever the frame's key is.
template <typename Command>
void check_command(std::string_view fields) {
  const auto command = decode<Command>({Command::kKey, version_of<Command>(), fields});
  if (!command) return;
  const std::string bytes = encode(*command);
  const FrameRead read = read_frame(bytes, UINT32_MAX);
  check(read.status == FrameRead::Status::kWhole && read.size == bytes.size(),
        "a frame has the size that it announces");
  const auto again = decode<Command>(read.frame);
  check(again && encode(*again) == bytes, "an encoded command is decoded unchanged");
}

template <typename... Commands>
void check_commands(std::string_view fields) {
  (check_command<Commands>(fields), ...);
}

inline void check_entries(std::string_view entries, std::uint16_t version) {
  for (std::size_t before = entries.size(); const auto next = take_published(entries, version);
       before = entries.size()) {
    const Entry& entry = next->entry;
    check(before - entries.size() >= 8 + entry.whole.size(), "an entry takes its bytes");
    if (!entry.is_batch || !is_sound_batch(entry) || entry.compression != Compression::kNone)
      continue;
    amqp::Decoder messages(entry.data);
    std::size_t count = 0;
    for (; !messages.at_end(); ++count) messages.long_string();
    check(messages.ok() && count == entry.messages, "a sound batch has the messages it claims");
  }
}

inline void check_deliver(const Frame& frame) {
  const std::optional<Deliver> deliver = decode_deliver(frame);
  if (!deliver) return;
  std::string bytes(deliver->head.size_on_wire(), '\0');
  check(store_deliver_head(bytes.data(), deliver->head) == bytes.data() + bytes.size(),
        "the head of a Deliver has its size");
  bytes += deliver->entries;
  const std::optional<Deliver> again = decode_deliver(read_frame(bytes, UINT32_MAX).frame);
  check(again && again->head == deliver->head && again->entries == deliver->entries,
        "an encoded chunk is decoded unchanged");
}

inline void frames(std::string_view input) {
  for (FrameRead read; (read = read_frame(input, 1 << 16)).status == FrameRead::Status::kWhole;
       input.remove_prefix(read.size)) {
    check(read_frame(input.substr(0, read.size - 1), 1 << 16).status ==
              FrameRead::Status::kIncomplete,
          "a frame is incomplete without its last byte");
    const Frame& frame = read.frame;
    // One command of each layout.
    check_commands<PeerProperties, SaslAuthenticate, SaslAuthenticateAnswer, Tune, OpenAnswer,
                   Close, CommandVersions, DeclarePublisher, PublishConfirm, PublishError,
                   Subscribe, Credit, ConsumerUpdate, ConsumerUpdateAnswer, StoreOffset,
                   ResolveOffset, Create, Metadata, MetadataAnswer, StreamStatsAnswer,
                   CreateSuperStream>(frame.fields);
    if (const auto publish = decode<Publish>({frame.key, 1, frame.fields}))
      check_entries(publish->entries.value, frame.version);
    check_deliver(frame);
  }
}

}  // namespace coney::stream_protocol::fuzz
