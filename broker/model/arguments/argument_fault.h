#pragma once
// Why arguments of a method were refused: what the broker's one error function needs to answer with
// channel.close or connection.close. The text is RabbitMQ's, without the "PRECONDITION_FAILED - "
// that the error function puts in front; an empty text stands for the bare word (INTERNAL_ERROR).

#include <boost/assert/source_location.hpp>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <utility>

#include "broker/base/error_kind.h"

namespace coney {

struct ArgumentFault {
  std::uint16_t reply_code = 0;
  std::string text;
  bool closes_connection = false;
  ErrorKind kind = ErrorKind::kOther;
  // Compares what the client is told.
  bool operator==(const ArgumentFault& other) const {
    return reply_code == other.reply_code && text == other.text &&
           closes_connection == other.closes_connection;
  }
};

inline ArgumentFault precondition_failed(std::string text) {
  return {406, std::move(text), false};
}

inline ArgumentFault bad_argument(std::string text) {
  return {406, std::move(text), false, ErrorKind::kBadArgument};
}

inline ArgumentFault not_implemented(std::string text) {
  return {540, std::move(text), true};
}

// RabbitMQ answers like this where a value makes its channel process crash. It says why only in its
// log; class and method id in the close are 0.
inline ArgumentFault internal_error() {
  return {541, {}, true};
}

// boost::system::result asks for this when value() is called on a fault: a programming error.
[[noreturn]] inline void throw_exception_from_error(const ArgumentFault& fault,
                                                    const boost::source_location&) {
  throw std::logic_error("argument fault taken for a value: " + fault.text);
}

}  // namespace coney
