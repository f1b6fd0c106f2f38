#pragma once
// Takes a JSON Web Token in compact form apart (RFC 7515, section 7.1), without verifying it. Pure.

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace coney {

struct Token {
  static constexpr std::size_t kLongest = std::size_t{64} * 1024;

  std::string algorithm;
  std::optional<std::string> key_id;
  std::string signed_part;
  std::string signature;
  boost::json::object claims;

  // Returns nullopt if the text is no such token, or has a critical extension.
  static std::optional<Token> parse(std::string_view text);
};

std::optional<std::string> decode_base64url(std::string_view text);
std::optional<boost::json::object> parse_json_object(std::string_view text);
// Returns nullopt unless the object has this field, with a string.
std::optional<std::string> text_field(const boost::json::object& object, std::string_view name);

}  // namespace coney
