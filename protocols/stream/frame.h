#pragma once
// The frames of RabbitMQ's stream protocol: a size, a key, a version, and the fields of a command.
// Pure.

#include <cstdint>
#include <string_view>

#include "amqp/wire.h"

namespace coney::stream_protocol {

// The wire has 15 bits for it, so other values occur.
enum class Key : std::uint16_t {
  kDeclarePublisher = 1,
  kPublish,
  kPublishConfirm,
  kPublishError,
  kQuerySequence,
  kDeletePublisher,
  kSubscribe,
  kDeliver,
  kCredit,
  kStoreOffset,
  kQueryOffset,
  kUnsubscribe,
  kCreate,
  kDelete,
  kMetadata,
  kMetadataUpdate,
  kPeerProperties,
  kSaslHandshake,
  kSaslAuthenticate,
  kTune,
  kOpen,
  kClose,
  kHeartbeat,
  kRoute,
  kPartitions,
  kConsumerUpdate,
  kCommandVersions,
  kStreamStats,
  kCreateSuperStream,
  kDeleteSuperStream,
  kResolveOffset,
};

// The key of the answer to a command.
constexpr Key answer_to(Key key) {
  return static_cast<Key>(static_cast<std::uint16_t>(key) | 0x8000);
}

enum class Code : std::uint16_t {
  kOk = 1,
  kStreamDoesNotExist,
  kSubscriptionExists,
  kSubscriptionDoesNotExist,
  kStreamExists,
  kStreamNotAvailable,
  kMechanismNotSupported,
  kAuthenticationFailure,
  kSaslError,
  kSaslChallenge,
  kLoopbackOnly,
  kVhostAccessFailure,
  kUnknownFrame,
  kFrameTooLarge,
  kInternalError,
  kAccessRefused,
  kPreconditionFailed,
  kPublisherDoesNotExist,
  kNoOffset,
  kCannotChangeMechanism,
  kCannotChangeUser,
};

// The size, the key and the version. A frame's size counts what follows its own four bytes.
inline constexpr std::size_t kFrameHeadSize = 8;

// The view is into the bytes that were read.
struct Frame {
  Key key{};
  std::uint16_t version = 0;
  std::string_view fields;
};

struct FrameRead {
  enum class Status : std::uint8_t { kWhole, kIncomplete, kTooLarge, kTooSmall };

  Status status = Status::kIncomplete;
  Frame frame{};
  std::size_t size = 0;  // With the head. It is known once four bytes are there.
};

// Reads the frame at the front of `bytes`. Four bytes suffice to refuse a frame for its size.
inline FrameRead read_frame(std::string_view bytes, std::uint32_t frame_max) {
  using amqp::wire::load;
  if (bytes.size() < 4) return {};
  const auto claimed = load<std::uint32_t>(bytes.data());
  const std::size_t size = std::size_t{claimed} + 4;
  if (claimed > frame_max) return {FrameRead::Status::kTooLarge, {}, size};
  if (size < kFrameHeadSize) return {FrameRead::Status::kTooSmall, {}, size};
  if (bytes.size() < size) return {FrameRead::Status::kIncomplete, {}, size};
  return {FrameRead::Status::kWhole,
          {Key{load<std::uint16_t>(bytes.data() + 4)}, load<std::uint16_t>(bytes.data() + 6),
           bytes.substr(kFrameHeadSize, size - kFrameHeadSize)},
          size};
}

// Writes the head of a frame with so many bytes of fields, and returns the place behind it.
inline char* store_frame_head(char* to, Key key, std::uint16_t version, std::size_t fields_size) {
  using amqp::wire::store;
  to = store(to, static_cast<std::uint32_t>(fields_size + 4));
  return store(store(to, static_cast<std::uint16_t>(key)), version);
}

}  // namespace coney::stream_protocol
