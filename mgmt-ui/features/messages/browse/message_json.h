#pragma once
// Messages as the API shows and takes them: properties by name, the body as text or base64.

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "broker/model/message/message.h"
#include "mgmt-ui/base/body/faults.h"

namespace coney::management {

// An object of those that are there; an empty list when there is none, as with RabbitMQ.
boost::json::value properties_to_json(const Message& message);

// The payload of a content header frame with these properties. Unknown names are ignored; what is
// of the wrong type is a fault below `pointer`.
std::string header_from_json(const boost::json::object& properties, std::uint64_t body_size,
                             const std::string& pointer, Faults& faults);

// Where to cut a body of more than `most` bytes, so that the part is text if the whole is.
std::size_t cut_of(std::string_view body, std::size_t most);

// {"payload", "payload_bytes", "payload_encoding", ...}. `base64`: whatever the bytes are, else
// only those that are no text. No more than `truncate` bytes of the body. A message that was
// published with AMQP 1.0 also has the object "amqp10", with its subject, `to` and string value.
boost::json::object plain_message_to_json(const Message& message, bool base64,
                                          std::optional<std::size_t> truncate);

// The same for people. The body is cut between characters, and "payload_truncated" says whether it
// was. A compressed body is also in "unpacked", which `truncate` limits too. Headers that do not
// survive JSON are also in "exact_headers".
boost::json::object message_to_json(const Message& message, bool base64,
                                    std::optional<std::size_t> truncate);

// The bytes that "unpacked" and "exact_headers" add to such a message, for the limit of an answer.
std::size_t added_bytes(const boost::json::object& shown);

}  // namespace coney::management
