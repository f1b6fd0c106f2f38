#include "broker/protocols/amqp10/amqp10_error.h"

#include <algorithm>
#include <array>

#include "amqp/wire.h"

namespace coney {
namespace {

namespace condition = amqp10::condition;

struct ConditionRow {
  ReplyCode code;
  std::string_view condition;
};

// The first row with a code or a condition counts.
constexpr std::array kConditions{
    ConditionRow{ReplyCode::kAccessRefused, condition::kUnauthorizedAccess},
    ConditionRow{ReplyCode::kNotFound, condition::kNotFound},
    ConditionRow{ReplyCode::kResourceLocked, condition::kResourceLocked},
    ConditionRow{ReplyCode::kPreconditionFailed, condition::kPreconditionFailed},
    ConditionRow{ReplyCode::kFrameError, condition::kFramingError},
    ConditionRow{ReplyCode::kSyntaxError, condition::kDecodeError},
    ConditionRow{ReplyCode::kCommandInvalid, condition::kInvalidField},
    ConditionRow{ReplyCode::kUnexpectedFrame, condition::kIllegalState},
    ConditionRow{ReplyCode::kResourceError, condition::kResourceLimitExceeded},
    ConditionRow{ReplyCode::kNotAllowed, condition::kNotAllowed},
    ConditionRow{ReplyCode::kNotImplemented, condition::kNotImplemented},
    ConditionRow{ReplyCode::kInternalError, condition::kInternalError}};

// Does not cut a character of UTF-8 in two.
std::string_view at_most(std::string_view text, std::size_t size) {
  if (text.size() <= size) return text;
  while (size != 0 && (text[size] & 0xc0) == 0x80) --size;
  return text.substr(0, size);
}

}  // namespace

amqp10::Error Amqp10Error::on_wire(std::uint32_t max_frame_size) const {
  constexpr std::size_t kOtherFields = 128;
  const std::size_t room =
      max_frame_size - std::min<std::size_t>(max_frame_size, kOtherFields + info.size());
  const std::string_view text = at_most(description, room);
  return {condition, amqp::is_utf8(text) ? text : "the description is not UTF-8",
          amqp10::Value::of(info)};
}

// RabbitMQ's clients expect its conditions for a connection that the broker closes.
Amqp10Error to_amqp10_error(const ProtocolError& error) {
  if (error.code == ReplyCode::kConnectionForced) {
    if (error.kind == ErrorKind::kCredentialExpired)
      return {condition::kUnauthorizedAccess, error.text};
    return {condition::kInternalError, "Connection forced: \"" + error.text + "\""};
  }
  const auto* row = std::ranges::find(kConditions, error.code, &ConditionRow::code);
  return {row == kConditions.end() ? condition::kInternalError : row->condition, error.text};
}

ProtocolError to_connection_error(const Amqp10Error& error) {
  const auto* row = std::ranges::find(kConditions, error.condition, &ConditionRow::condition);
  return connection_error(row == kConditions.end() ? ReplyCode::kNotAllowed : row->code,
                          error.description);
}

std::string quoted_in_error(std::string_view text) {
  constexpr std::size_t kLongest = 300;
  text = at_most(text, kLongest);
  return amqp::is_utf8(text) ? "'" + std::string(text) + "'" : "(not UTF-8)";
}

}  // namespace coney
