#pragma once
// Consumers of AMQP 1.0 and MQTT get the properties in a message's trailer instead of its headers,
// so an edit has to reach the trailer too. Pure.

#include "amqp/table.h"
#include "broker/model/message/message.h"

namespace coney::management::inbox {

// A header without a value is removed.
using HeaderChanges = std::map<std::string, std::optional<amqp::Value>, std::less<>>;

// Returns the body as its application sees it, or nullopt for a structured body of AMQP 1.0.
std::optional<std::string_view> content_of(const Message& message);

struct EditedParts {
  std::string trailer;
  std::optional<std::string> body;  // Is nullopt if it stays.
};
// `content` takes the place of content_of(). Returns nullopt if the protocol forbids the result.
std::optional<EditedParts> edited_parts(const Message& message, const HeaderChanges& changes,
                                        std::optional<std::string> content);

}  // namespace coney::management::inbox
