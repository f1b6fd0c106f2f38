#pragma once
// The requests to /management and their answers (HTTP over AMQP 1.0, working draft 6), and the
// texts of RabbitMQ 4.3 for malformed ones. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/table.h"
#include "persistence/definitions/records.h"
#include "protocols/amqp10/value.h"

namespace coney::management_link {

enum class Status : std::uint16_t {
  kOk = 200,
  kCreated = 201,
  kNoContent = 204,
  kBadRequest = 400,
  kForbidden = 403,
  kNotFound = 404,
  kMethodNotAllowed = 405,
  kConflict = 409,
  kUnavailable = 503,
};

// The text of an answer with kBadRequest, or nullopt if nothing is wrong.
using Malformed = std::optional<std::string>;

// The views point into the message.
struct Request {
  std::string_view method{}, target{};
  amqp10::Value id{}, body{};  // A missing body is null.
};

// Returns nullopt, or why the message is no request. It may append to the message.
std::optional<std::string> read_request(std::string& message, Request& request);
// `body` is one encoded value.
std::string encode_answer(const Request& request, Status status, std::string_view body);

// ---- targets ----

// "/queues/NAME/messages?x" has the pattern "/queues/*/messages".
struct Target {
  std::string pattern{};
  std::string_view segment{}, query{};  // The second segment, and the query. Neither is decoded.
};
Malformed read_target(std::string_view text, Target& target);

// Decodes a name, which has to be UTF-8 of at most 255 bytes, as in 0-9-1.
Malformed read_name(std::string_view segment, std::string& name);
// Reads "src=X&dstq=Q&key=K", or the same with dste for an exchange.
Malformed read_binding_query(std::string_view query, BindingRecord& binding);
// Reads "src=X;dstq=Q;key=K;args=HASH".
Malformed read_binding_segment(std::string_view segment, BindingRecord& binding, std::string& hash);
// RabbitMQ's hash of a binding's arguments. It is empty if there are none.
std::string hash_of_arguments(const amqp::Table& arguments);
// The target at which the binding is deleted.
std::string binding_location(const BindingRecord& binding);

// ---- bodies ----
// These set RabbitMQ's defaults, and leave the vhost and the name of the record alone.

Malformed read_queue(const amqp10::Value& body, QueueRecord& queue);
Malformed read_exchange(const amqp10::Value& body, ExchangeRecord& exchange);
Malformed read_binding(const amqp10::Value& body, BindingRecord& binding);

}  // namespace coney::management_link
