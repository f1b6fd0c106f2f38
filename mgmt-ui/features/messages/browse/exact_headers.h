#pragma once
// Headers as text that loses nothing. A JSON object cannot hold a repeated name, the scale of a
// decimal or bytes that are no text, and many of its readers round 64-bit integers and sort numeric
// names. Pure; any thread.

#include <boost/json/array.hpp>
#include <string>

#include "amqp/table.h"
#include "broker/model/message/message.h"

namespace coney::management {

// The table is empty if the message has no headers or malformed ones.
amqp::Table decoded_headers(const Message& message);

// Text stays as it is, other bytes are written as 0x00ff, and tables and arrays look like JSON.
std::string exact_text(const amqp::Value& value);

// Whether every reader of table_to_shown_json() gets these names and values, in this order.
bool survives_json(const amqp::Table& table);

// Returns {"name", "type", "text"} for each header.
boost::json::array exact_headers(const amqp::Table& table);

}  // namespace coney::management
