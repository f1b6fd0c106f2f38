#pragma once
// The errors of AMQP 1.0 (section 2.8.14 and the following ones). See composite.h.

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocols/amqp10/composite.h"

namespace amqp10 {

namespace condition {
inline constexpr std::string_view kInternalError = "amqp:internal-error";
inline constexpr std::string_view kNotFound = "amqp:not-found";
inline constexpr std::string_view kUnauthorizedAccess = "amqp:unauthorized-access";
inline constexpr std::string_view kDecodeError = "amqp:decode-error";
inline constexpr std::string_view kResourceLimitExceeded = "amqp:resource-limit-exceeded";
inline constexpr std::string_view kNotAllowed = "amqp:not-allowed";
inline constexpr std::string_view kInvalidField = "amqp:invalid-field";
inline constexpr std::string_view kNotImplemented = "amqp:not-implemented";
inline constexpr std::string_view kResourceLocked = "amqp:resource-locked";
inline constexpr std::string_view kPreconditionFailed = "amqp:precondition-failed";
inline constexpr std::string_view kResourceDeleted = "amqp:resource-deleted";
inline constexpr std::string_view kIllegalState = "amqp:illegal-state";
inline constexpr std::string_view kFrameSizeTooSmall = "amqp:frame-size-too-small";
inline constexpr std::string_view kForced = "amqp:connection:forced";
inline constexpr std::string_view kFramingError = "amqp:connection:framing-error";
inline constexpr std::string_view kWindowViolation = "amqp:session:window-violation";
inline constexpr std::string_view kHandleInUse = "amqp:session:handle-in-use";
inline constexpr std::string_view kUnattachedHandle = "amqp:session:unattached-handle";
inline constexpr std::string_view kTransferLimitExceeded = "amqp:link:transfer-limit-exceeded";
inline constexpr std::string_view kMessageSizeExceeded = "amqp:link:message-size-exceeded";
inline constexpr std::string_view kStolen = "amqp:link:stolen";
}  // namespace condition

struct Error {
  static constexpr Descriptor kDescriptor{0x1d, "amqp:error:list"};
  std::string_view condition{};
  std::optional<std::string_view> description{};
  Value info{};

  static void fields(auto& self, auto& field) {
    field.mandatory().symbol(self.condition);
    field.string(self.description);
    field(self.info);
  }
};

}  // namespace amqp10
