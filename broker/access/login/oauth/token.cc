#include "broker/access/login/oauth/token.h"

#include <algorithm>
#include <boost/beast/core/detail/base64.hpp>
#include <boost/json.hpp>

namespace coney {
namespace {

std::optional<boost::json::object> decode_object(std::string_view text) {
  const auto bytes = decode_base64url(text);
  return bytes ? parse_json_object(*bytes) : std::nullopt;
}

}  // namespace

std::optional<std::string> decode_base64url(std::string_view text) {
  namespace base64 = boost::beast::detail::base64;
  while (text.ends_with('=')) text.remove_suffix(1);
  std::string standard(text);
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  std::string bytes(base64::decoded_size(standard.size() + 3), '\0');
  const auto [written, read] = base64::decode(bytes.data(), standard.data(), standard.size());
  if (read < standard.size()) return std::nullopt;
  bytes.resize(written);
  return bytes;
}

std::optional<boost::json::object> parse_json_object(std::string_view text) {
  boost::system::error_code error;
  boost::json::value value = boost::json::parse(text, error);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

std::optional<std::string> text_field(const boost::json::object& object, std::string_view name) {
  const boost::json::value* value = object.if_contains(name);
  if (!value || !value->is_string()) return std::nullopt;
  return std::string(std::string_view(value->get_string()));
}

std::optional<Token> Token::parse(std::string_view text) {
  if (text.size() > kLongest || std::ranges::count(text, '.') != 2) return std::nullopt;
  const std::size_t first = text.find('.'), second = text.rfind('.');
  const auto header = decode_object(text.substr(0, first));
  if (!header || header->contains("crit")) return std::nullopt;
  auto algorithm = text_field(*header, "alg");
  auto claims = decode_object(text.substr(first + 1, second - first - 1));
  auto signature = decode_base64url(text.substr(second + 1));
  if (!algorithm || !claims || !signature) return std::nullopt;
  return Token{std::move(*algorithm), text_field(*header, "kid"),
               std::string(text.substr(0, second)), std::move(*signature), std::move(*claims)};
}

}  // namespace coney
