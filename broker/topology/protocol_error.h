#pragma once
// An error as it is reported to a client. This is the one place where a broker error becomes a
// reply code, a scope and a text (spec 1.1, constants; the texts are RabbitMQ's).

#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/field.h"
#include "broker/base/error_kind.h"
#include "broker/model/arguments/argument_fault.h"

namespace coney {

enum class ReplyCode : std::uint16_t {
  kSuccess = 200,
  kContentTooLarge = 311,
  kNoRoute = 312,
  kConnectionForced = 320,
  kInvalidPath = 402,
  kAccessRefused = 403,
  kNotFound = 404,
  kResourceLocked = 405,
  kPreconditionFailed = 406,
  kFrameError = 501,
  kSyntaxError = 502,
  kCommandInvalid = 503,
  kChannelError = 504,
  kUnexpectedFrame = 505,
  kResourceError = 506,
  kNotAllowed = 530,
  kNotImplemented = 540,
  kInternalError = 541,
};

struct ProtocolError {
  ReplyCode code{};
  std::string text;                // Follows "NAME - ". If it is empty, only the name is sent.
  bool closes_connection = false;  // Otherwise the error closes the channel.
  amqp::MethodId method;           // The method that failed; 0,0 if there is none.
  ErrorKind kind = ErrorKind::kOther;
  // If the client's protocol has a name of its own for the error, the text begins with it and ": ".
  std::string own_name{};
};

// "NOT_FOUND - no queue 'q' in vhost '/'"
std::string whole_reply_text(const ProtocolError& error);
// The same, cut to the 255 bytes of a short string.
std::string reply_text(const ProtocolError& error);

// "type 8, all octets = <<\"abc\">>". Only the first 16 octets of a longer payload are shown.
std::string frame_text(std::uint8_t type, std::string_view payload);

ProtocolError channel_error(ReplyCode code, std::string text, ErrorKind kind = ErrorKind::kOther);
ProtocolError connection_error(ReplyCode code, std::string text,
                               ErrorKind kind = ErrorKind::kOther);
ProtocolError permission_error(std::string text);
// The error for malformed arguments of a method of class connection. It does not quote the
// arguments, because some contain a password.
ProtocolError undecodable(amqp::DecodeError error, const amqp::MethodInfo& method);
ProtocolError from_fault(const ArgumentFault& fault);

}  // namespace coney
