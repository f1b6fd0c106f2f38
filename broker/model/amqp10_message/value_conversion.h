#pragma once
// Converts single values between AMQP 1.0 and the field tables of 0-9-1, as RabbitMQ does. Where
// RabbitMQ closes the connection, a value gets the nearest type or is left out. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/table.h"
#include "protocols/amqp10/writer.h"

namespace coney {

struct HeaderValue;

// ---- to 0-9-1 ----

// Maps become tables, lists and arrays become arrays, and a UUID or a char becomes text. Returns
// nullopt if 0-9-1 has no such value: a described value, a decimal, NaN or infinity, a map with a
// key that is no text of at most 255 bytes, or anything that contains one or is nested too deeply.
// REQUIRES: value.is_well_formed().
std::optional<amqp::Value> to_amqp091(const amqp10::Value& value);
// Appends the same as the entry of an encoded table. Returns false, and leaves `table` as it was,
// if the value has no equivalent or the key has more than 255 bytes.
bool append_header(std::string& table, std::string_view key, const amqp10::Value& value);

// Returns a message id or a correlation id as text: a string as it is, a number as its digits and a
// UUID as a URN. The view is into the value or into `buffer`. Binary ids give nullopt.
std::optional<std::string_view> text_of_id(const amqp10::Value& id, std::string& buffer);
// The same for the simple values that a property of text can hold.
std::optional<std::string_view> text_of_value(const amqp10::Value& value, std::string& buffer);

// ---- to 1.0 ----

// Writes one value. Tables become maps with strings as keys, and arrays become lists.
void write_as_amqp10(amqp10::Writer& to, const amqp::Value& value);
// The same for a message's header, whose tables get symbols as keys. A long string becomes binary
// if it is no UTF-8, contains a zero byte or has more than 4096 bytes.
void write_header_value(amqp10::Writer& to, const HeaderValue& value);
// Returns the 16 bytes of "urn:uuid:...", or nullopt if the text is anything else.
std::optional<std::string> uuid_in_urn(std::string_view text);

// Whether the text may be a symbol.
bool is_ascii(std::string_view text);

}  // namespace coney
