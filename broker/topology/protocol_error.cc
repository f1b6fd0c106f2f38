#include "broker/topology/protocol_error.h"

#include "broker/model/arguments/erlang_term.h"
#include "broker/topology/definitions/argument_json.h"

namespace coney {
namespace {

std::string_view name_of(ReplyCode code) {
  switch (code) {
    case ReplyCode::kSuccess:
      return "OK";
    case ReplyCode::kContentTooLarge:
      return "CONTENT_TOO_LARGE";
    case ReplyCode::kNoRoute:
      return "NO_ROUTE";
    case ReplyCode::kConnectionForced:
      return "CONNECTION_FORCED";
    case ReplyCode::kInvalidPath:
      return "INVALID_PATH";
    case ReplyCode::kAccessRefused:
      return "ACCESS_REFUSED";
    case ReplyCode::kNotFound:
      return "NOT_FOUND";
    case ReplyCode::kResourceLocked:
      return "RESOURCE_LOCKED";
    case ReplyCode::kPreconditionFailed:
      return "PRECONDITION_FAILED";
    case ReplyCode::kFrameError:
      return "FRAME_ERROR";
    case ReplyCode::kSyntaxError:
      return "SYNTAX_ERROR";
    case ReplyCode::kCommandInvalid:
      return "COMMAND_INVALID";
    case ReplyCode::kChannelError:
      return "CHANNEL_ERROR";
    case ReplyCode::kUnexpectedFrame:
      return "UNEXPECTED_FRAME";
    case ReplyCode::kResourceError:
      return "RESOURCE_ERROR";
    case ReplyCode::kNotAllowed:
      return "NOT_ALLOWED";
    case ReplyCode::kNotImplemented:
      return "NOT_IMPLEMENTED";
    case ReplyCode::kInternalError:
      return "INTERNAL_ERROR";
  }
  return "INTERNAL_ERROR";
}

}  // namespace

std::string whole_reply_text(const ProtocolError& error) {
  std::string text(name_of(error.code));
  // Names that clients send need not be UTF-8.
  if (!error.text.empty()) text += " - " + json_text(error.text);
  return text;
}

std::string reply_text(const ProtocolError& error) {
  std::string text = whole_reply_text(error);
  if (text.size() <= 255) return text;
  std::size_t end = 252;  // The cut must not split a UTF-8 sequence.
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0) == 0x80) --end;
  return text.substr(0, end) + "...";
}

std::string frame_text(std::uint8_t type, std::string_view payload) {
  constexpr std::size_t kShown = 16;
  return "type " + std::to_string(type) + (payload.size() <= kShown ? ", all" : ", first 16") +
         " octets = " + erlang_binary(payload.substr(0, kShown));
}

ProtocolError channel_error(ReplyCode code, std::string text, ErrorKind kind) {
  return {code, std::move(text), false, {}, kind};
}

ProtocolError connection_error(ReplyCode code, std::string text, ErrorKind kind) {
  return {code, std::move(text), true, {}, kind};
}

ProtocolError permission_error(std::string text) {
  return channel_error(ReplyCode::kAccessRefused, std::move(text), ErrorKind::kNoPermission);
}

ProtocolError undecodable(amqp::DecodeError error, const amqp::MethodInfo& method) {
  if (error == amqp::DecodeError::kMalformedUtf8) {
    return {ReplyCode::kFrameError, "Malformed UTF-8 in shortstr", true, {}};
  }
  return {ReplyCode::kFrameError, "cannot decode " + std::string(method.name), true, method.id};
}

ProtocolError from_fault(const ArgumentFault& fault) {
  return {static_cast<ReplyCode>(fault.reply_code),
          fault.text,
          fault.closes_connection,
          {},
          fault.kind};
}

}  // namespace coney
