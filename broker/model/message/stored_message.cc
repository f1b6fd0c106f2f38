#include "broker/model/message/stored_message.h"

#include <cstring>

#include "amqp/properties.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/stream_run.h"

namespace coney {
namespace {

enum Version : char {
  kAsPublished = 1,
  kDied,
  kWithBlindCopies,
  kDiedWithBlindCopies,
  kDiedWithNewKey,
  kStreamRun,
};

// A message keeps at most so many times its size alive.
constexpr std::size_t kMostLentFactor = 8;

Version version_of(const Message& message) {
  if (message.has_one_key() && message.trailer().empty()) return kDiedWithNewKey;
  if (message.trailer().empty()) return message.has_died() ? kDied : kAsPublished;
  if (StreamRun::of(message)) return kStreamRun;
  return message.has_died() ? kDiedWithBlindCopies : kWithBlindCopies;
}

std::uint32_t load(const char* from) {
  std::uint32_t value;
  std::memcpy(&value, from, sizeof value);
  return value;
}

// Takes a short string off the front; nullopt: there is none.
std::optional<std::string_view> take_short_string(std::string_view& bytes) {
  if (bytes.empty()) return std::nullopt;
  const auto size = static_cast<unsigned char>(bytes[0]);
  if (bytes.size() < size + 1u) return std::nullopt;
  const std::string_view taken = bytes.substr(1, size);
  bytes.remove_prefix(size + 1u);
  return taken;
}

}  // namespace

StoredMessage::StoredMessage(const Message& message) : data_(message.bytes()) {
  const auto routing = static_cast<std::uint32_t>(message.routing().size());
  const auto header = static_cast<std::uint32_t>(message.header().size());
  prefix_[0] = version_of(message);
  std::memcpy(prefix_.data() + 1, &routing, sizeof routing);
  std::memcpy(prefix_.data() + 5, &header, sizeof header);
}

MessageRef StoredMessage::as_persistent(MessageRef message) {
  if (message->persistent()) return message;
  const StoredMessage stored(*message);
  return decode(std::string(stored.prefix()).append(stored.data()), true);
}

bool StoredMessage::is_of_later_version(std::string_view bytes) {
  return bytes.size() >= kPrefixSize && static_cast<unsigned char>(bytes[0]) > kStreamRun;
}

MessageRef StoredMessage::decode(std::string_view bytes, bool persistent, const Payload& whole,
                                 const FileOrigin* origin) {
  if (bytes.size() < kPrefixSize) return {};
  const char version = bytes[0];
  if (version < kAsPublished || version > kStreamRun) return {};
  const std::uint64_t routing_size = load(bytes.data() + 1);
  const std::uint64_t header_size = load(bytes.data() + 5);
  bytes.remove_prefix(kPrefixSize);
  if (bytes.size() < routing_size + header_size) return {};
  std::string_view routing = bytes.substr(0, routing_size);
  const std::string_view header = bytes.substr(routing_size, header_size);
  const std::string_view rest = bytes.substr(routing_size + header_size);
  const auto exchange = take_short_string(routing);
  const auto key = exchange ? take_short_string(routing) : std::nullopt;
  if (!key || !routing.empty()) return {};
  const auto content = amqp::decode_content_header(header);
  if (!content || content->body_size > rest.size()) return {};
  const std::string_view blind_copies = rest.substr(content->body_size);
  const bool has_copies =
      version == kWithBlindCopies || version == kDiedWithBlindCopies || version == kStreamRun;
  if (blind_copies.empty() == has_copies) return {};
  const MessageBuilder::Sizes sizes{routing_size, header_size, content->body_size};
  if (version == kStreamRun && whole && bytes.size() >= whole->size() / kMostLentFactor)
    return MessageBuilder::borrowing({whole.owner(), origin}, bytes, sizes, persistent);
  MessageBuilder builder(bytes, sizes, persistent);
  const bool has_died =
      version != kAsPublished && version != kWithBlindCopies && version != kStreamRun;
  if (has_died) {
    const std::optional<Amqp10Trailer> trailer = Amqp10Trailer::read(blind_copies);
    builder.mark_died(version == kDiedWithNewKey || (trailer && trailer->has_one_key));
  }
  return builder.finish();
}

}  // namespace coney
