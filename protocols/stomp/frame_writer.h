#pragma once
// Encodes the frames that a server sends. As in RabbitMQ, headers are escaped in every version, and
// a line end follows each frame. Pure.

#include <concepts>
#include <string>
#include <string_view>
#include <vector>

#include "protocols/stomp/frame.h"

namespace stomp {

inline constexpr std::string_view kFrameEnd{"\0\n", 2};
inline constexpr std::string_view kHeartbeat = "\n";

// An integer as decimal text.
class Digits {
 public:
  explicit Digits(std::integral auto number)
      : size_(static_cast<std::size_t>(std::to_chars(text_, std::end(text_), number).ptr - text_)) {
  }
  std::string_view text() const { return {text_, size_}; }

 private:
  char text_[20]{};
  std::size_t size_;
};

// These functions write at `to`, and return the end. Escaping at most doubles the size of a text.
char* store_escaped(char* to, std::string_view text);
// Leaves out a header that STOMP cannot express, because it has no name or contains a NUL.
char* store_header(char* to, std::string_view name, std::string_view value);
// Stores the content-length of a body that is not empty, and the line that ends the headers.
char* store_end_of_headers(char* to, std::size_t body_size);

// The same for the end of a string.
void append_escaped(std::string& out, std::string_view text);
void append_header(std::string& out, std::string_view name, std::string_view value);
void end_headers(std::string& out, std::size_t body_size);

std::string encode_frame(std::string_view command, const std::vector<Header>& headers,
                         std::string_view body = {});

// What an ERROR frame says.
struct Error {
  std::string message;  // A few words, by which programs tell errors apart.
  std::string detail;   // The body.
};

std::string encode_error(const Error& error, const std::vector<Header>& further = {});

}  // namespace stomp
