#pragma once
// A message taken apart, to make another one of it. Views are into the message, which outlives the
// draft. Pure.

#include <string_view>
#include <vector>

#include "amqp/properties.h"
#include "broker/model/message/message.h"

namespace coney {

// None is set when they are malformed.
amqp::PropertyList property_list_of(const Message& message);
// Of an encoded table; void when it is not there.
amqp::Value header_in(std::string_view headers, std::string_view key);
// Its key, then those of CC and BCC where they count.
std::vector<std::string_view> routing_keys_of(const Message& message);

struct MessageDraft {
  MessageDraft() = default;
  explicit MessageDraft(const Message& message);

  // To a header that is a list of tables, the newest first.
  void prepend(std::string_view header, amqp::Table entry);
  MessageRef finish();

  std::string_view exchange, routing_key;
  amqp::PropertyList properties;  // but for the headers
  amqp::Table headers;

 private:
  const Message* original_ = nullptr;  // has the body
};

}  // namespace coney
