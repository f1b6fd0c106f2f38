#pragma once
// The parts of a message of the HTTP API, as text that loses nothing. Pure.

#include <boost/json.hpp>
#include <string>
#include <utility>
#include <vector>

namespace coney::cli {

// The names and values of the headers in their order. A name may occur more than once.
std::vector<std::pair<std::string, std::string>> header_texts(const boost::json::object& message);

// The body as people read it: unpacked, or the string value of AMQP 1.0. The object has the fields
// payload, payload_encoding and payload_truncated.
boost::json::object readable_body(const boost::json::object& message);

// The whole message for a terminal. Control characters are escaped, except line ends and tabs.
std::string message_text(const boost::json::object& message);

}  // namespace coney::cli
