#pragma once
// The cause of an error. It tells apart errors that share a reply code, for callers that answer
// them differently. The text of an error is for people only.

#include <cstdint>

namespace coney {

enum class ErrorKind : std::uint8_t {
  kOther,  // The reply code says all that is known.
  // With ACCESS_REFUSED:
  kNoPermission,  // The user lacks a permission. Another user may succeed.
  // With NOT_FOUND:
  kNoQueue,
  kNoLeader,  // The queue exists, but its leader or home node does not answer.
  // With PRECONDITION_FAILED:
  kBadArgument,  // A declared argument is invalid, or differs from that of the existing object.
  kQueueLimit,
  // With INTERNAL_ERROR:
  kNoMajority,  // The definitions cannot be changed now.
  // With CONNECTION_FORCED:
  kShutdown,
  kCredentialExpired,
  kTakenOver,  // A newer connection has the client's session.
};

}  // namespace coney
