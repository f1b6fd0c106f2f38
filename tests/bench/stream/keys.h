#pragma once
// The numbers of the stream protocol that the generator uses.

#include <cstdint>

namespace bench::stream {

inline constexpr std::uint16_t kCommandVersion = 1;
inline constexpr std::uint16_t kOk = 1;  // A response code.

namespace key {
inline constexpr std::uint16_t kDeclarePublisher = 1, kPublish = 2, kPublishConfirm = 3,
                               kPublishError = 4, kSubscribe = 7, kDeliver = 8, kCredit = 9,
                               kUnsubscribe = 12, kCreate = 13, kDelete = 14, kMetadata = 15,
                               kMetadataUpdate = 16, kPeerProperties = 17, kSaslHandshake = 18,
                               kSaslAuthenticate = 19, kTune = 20, kOpen = 21, kClose = 22,
                               kHeartbeat = 23;
inline constexpr std::uint16_t kResponse =
    0x8000;  // A response has its request's key and this bit.
}  // namespace key

}  // namespace bench::stream
