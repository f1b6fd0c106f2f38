#include "protocols/amqp10/address.h"

#include <charconv>

#include "amqp/wire.h"

namespace amqp10 {
namespace {

using Kind = Address::Kind;

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

bool is_name(std::string_view text) {
  return text.size() <= UINT8_MAX && amqp::is_utf8(text);
}

std::optional<Address> version_2(Kind kind, std::string_view name, std::string_view key = {}) {
  if (name.contains('/') || key.contains('/')) return std::nullopt;
  auto decoded_name = percent_decode(name);
  auto decoded_key = percent_decode(key);
  if (name.empty() || !decoded_name || !decoded_key || !is_name(*decoded_name) ||
      !is_name(*decoded_key) || (kind == Kind::kExchange && *decoded_name == "amq.default"))
    return std::nullopt;
  return Address{kind, std::move(*decoded_name), std::move(*decoded_key)};
}

// Only "%2F" is decoded in version 1.
std::string with_slashes(std::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    const bool is_slash = text.starts_with("%2F");
    decoded += is_slash ? '/' : text.front();
    text.remove_prefix(is_slash ? 3 : 1);
  }
  return decoded;
}

std::optional<Address> version_1(Kind kind, std::string_view name, std::string_view key = {}) {
  Address address{kind, with_slashes(name), with_slashes(key), true};
  const bool is_queue = kind == Kind::kQueue || kind == Kind::kQueueOrNew;
  if ((is_queue && name.empty()) || !is_name(address.name) || !is_name(address.key))
    return std::nullopt;
  return address;
}

// The forms that sources and targets share.
std::optional<Address> parse_either(std::string_view text) {
  if (take_prefix(text, "/queues/")) return version_2(Kind::kQueue, text);
  if (take_prefix(text, "/amq/queue/")) return version_1(Kind::kQueue, text);
  if (take_prefix(text, "/topic/")) return version_1(Kind::kExchange, "amq.topic", text);
  if (take_prefix(text, "/exchange/")) {
    const std::size_t slash = text.find('/');
    if (slash == std::string_view::npos) return version_1(Kind::kKeyInSubject, text);
    return version_1(Kind::kExchange, text.substr(0, slash), text.substr(slash + 1));
  }
  if (!take_prefix(text, "/queue/") && text.starts_with('/')) return std::nullopt;
  return version_1(Kind::kQueueOrNew, text);
}

}  // namespace

std::optional<Address> parse_target(std::string_view text) {
  if (text == "/queue") return version_1(Kind::kKeyInSubject, "");
  if (!take_prefix(text, "/exchanges/")) return parse_either(text);
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return version_2(Kind::kExchange, text);
  return version_2(Kind::kExchange, text.substr(0, slash), text.substr(slash + 1));
}

std::optional<Address> parse_source(std::string_view text) {
  std::optional<Address> address = parse_either(text);
  return address && address->kind == Kind::kKeyInSubject ? std::nullopt : address;
}

std::string queue_address(std::string_view name) {
  return "/queues/" + percent_encode(name);
}

std::string percent_encode(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  for (const char each : text) {
    const bool is_letter = (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z');
    const bool is_mark = each == '-' || each == '.' || each == '_' || each == '~';
    if (is_letter || is_mark || (each >= '0' && each <= '9')) {
      out += each;
    } else {
      const auto byte = static_cast<std::uint8_t>(each);
      out += {'%', kDigits[byte >> 4], kDigits[byte & 15]};
    }
  }
  return out;
}

std::optional<std::string> percent_decode(std::string_view text) {
  if (!text.contains('%')) return std::string(text);
  std::string out;
  for (std::size_t at = 0; at != text.size(); ++at) {
    if (text[at] != '%') {
      out += text[at];
      continue;
    }
    const std::string_view digits = text.substr(at + 1, 2);
    std::uint8_t byte = 0;
    if (std::from_chars(digits.begin(), digits.end(), byte, 16).ptr - digits.begin() != 2)
      return std::nullopt;
    out += static_cast<char>(byte);
    at += 2;
  }
  return out;
}

}  // namespace amqp10
