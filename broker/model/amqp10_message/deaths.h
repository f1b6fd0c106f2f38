#pragma once
// Converts between the header x-death and the annotation x-opt-deaths, which is an array of maps.
// Pure.

#include <string>
#include <string_view>

#include "broker/model/message/header_value.h"
#include "protocols/amqp10/writer.h"

namespace coney {

// Writes the annotation's value. `times` is Amqp10Trailer::death_times. An entry that has no times
// there gets the header's time as both its first and its last time.
void write_deaths(amqp10::Writer& to, const HeaderValue& header, std::string_view times);

// Appends the header to an encoded table, unless the annotation is no array.
void append_deaths_header(std::string& table, const amqp10::Value& deaths);

}  // namespace coney
