#pragma once
// Makes the runs of tests, and shows them as text.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/wire.h"
#include "broker/model/message/stream_message.h"
#include "broker/model/message/stream_run.h"
#include "protocols/stream/entry.h"

namespace coney::test {

// An entry with one message. A body that is no AMQP reaches consumers as it is.
inline std::string plain_entry(std::string_view message) {
  std::string entry;
  amqp::Encoder(entry).long_string(message);
  return entry;
}

inline std::string batch_entry(std::uint16_t messages, std::string_view data,
                               stream_protocol::Compression compression = {},
                               std::optional<std::uint32_t> unpacked_size = {}) {
  std::string entry;
  amqp::Encoder to(entry);
  to.u8(static_cast<std::uint8_t>(0x80 | static_cast<int>(compression) << 4));
  to.u16(messages);
  to.u32(unpacked_size.value_or(static_cast<std::uint32_t>(data.size())));
  to.long_string(data);
  return entry;
}

// Counts the entries and their messages, and takes the other fields from `run`.
inline MessageRef run_of_entries(std::string_view entries, StreamRun run = {}) {
  for (std::string_view rest = entries; const auto entry = stream_protocol::take_entry(rest);) {
    ++run.entries;
    run.messages += entry->messages;
  }
  return run.with_body(entries);
}

// Each letter is the body of a message.
inline MessageRef run_of_letters(std::string_view letters, const StreamRun& run = {}) {
  std::string entries;
  for (const char letter : letters) entries += plain_entry({&letter, 1});
  return run_of_entries(entries, run);
}

inline MessageRef named_run(std::string_view letters, std::uint64_t first_id,
                            std::optional<std::uint64_t> previous_id = {},
                            std::string_view name = "p") {
  return run_of_letters(letters, {.publisher = StreamRun::Publisher{name, first_id, previous_id}});
}

// The data of a run's entries back to back, or the body of any other message.
inline std::string letters_in(const Message& message) {
  if (!StreamRun::of(message)) return std::string(message.body());
  std::string letters;
  for (std::string_view rest = message.body();
       const auto entry = stream_protocol::take_entry(rest);)
    letters += entry->data;
  return letters;
}

// "0:abc 3:d" is a run at the offsets 0 to 2, and a message or run at 3.
inline std::string shown_entries(const std::vector<StreamMessage>& entries) {
  std::string text;
  for (const StreamMessage& each : entries)
    text +=
        (text.empty() ? "" : " ") + std::to_string(each.first()) + ":" + letters_in(*each.message);
  return text;
}

}  // namespace coney::test
