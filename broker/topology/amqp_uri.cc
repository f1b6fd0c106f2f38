#include "broker/topology/amqp_uri.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>

#include "broker/model/arguments/erlang_term.h"

namespace coney {
namespace {

using Fault = std::optional<std::string>;

constexpr std::string_view kAuthority = "://";
constexpr std::array<std::string_view, 4> kNumbers = {"heartbeat", "channel_max", "frame_max",
                                                      "connection_timeout"};

// Removes and returns the part of `text` before the first of `ends`, and removes that character
// too.
std::string_view take_until(std::string_view& text, std::string_view ends) {
  const std::size_t length = std::min(text.find_first_of(ends), text.size());
  const std::string_view part = text.substr(0, length);
  text.remove_prefix(std::min(length + 1, text.size()));
  return part;
}

std::optional<std::int64_t> number(std::string_view text) {
  std::int64_t value = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, value);
  if (parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  return value;
}

std::string lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return out;
}

Fault encoding_fault(std::string_view text) {
  const auto is_digit = [&](std::size_t at) {
    return at < text.size() && std::isxdigit(static_cast<unsigned char>(text[at]));
  };
  for (std::size_t at = text.find('%'); at != text.npos; at = text.find('%', at + 1)) {
    if (is_digit(at + 1) && is_digit(at + 2)) continue;
    return "{invalid_entity," + erlang_string(text.substr(at, 3)) + "}";
  }
  return std::nullopt;
}

Fault port_fault(std::string_view host) {
  const std::size_t address_end = host.rfind(']');  // [::1]:5672
  const std::size_t colon = host.find(':', address_end == host.npos ? 0 : address_end);
  if (colon == host.npos) return std::nullopt;
  const std::string_view text = host.substr(colon + 1);
  const auto port = number(text);
  if (!port) return "{invalid_port," + erlang_string(text) + "}";
  if (*port >= 1 && *port <= 65535) return std::nullopt;
  return "{port_out_of_range," + std::to_string(*port) + "}";
}

Fault options_fault(std::string_view options) {
  while (!options.empty()) {
    std::string_view value = take_until(options, "&");
    const std::string_view name = take_until(value, "=");
    if (std::ranges::find(kNumbers, name) == kNumbers.end() || number(value)) continue;
    return "{invalid_amqp_params_parameter," + std::string(name) + "," + erlang_string(value) + "}";
  }
  return std::nullopt;
}

struct Parts {
  std::string_view scheme, user, host, vhost, options;
};

std::optional<Parts> split(std::string_view uri) {
  const std::size_t scheme = uri.find(kAuthority);
  if (scheme == uri.npos) return std::nullopt;
  Parts parts{.scheme = uri.substr(0, scheme)};
  parts.options = uri.substr(scheme + kAuthority.size());
  parts.vhost = take_until(parts.options, "?");
  parts.host = take_until(parts.vhost, "/");
  if (const std::size_t at = parts.host.rfind('@'); at != uri.npos) {
    parts.user = parts.host.substr(0, at);
    parts.host.remove_prefix(at + 1);
  }
  return parts;
}

Fault fault_of(const Parts& parts) {
  const std::string scheme = lower(parts.scheme);
  if (scheme != "amqp" && scheme != "amqps") {
    return "{unexpected_uri_scheme," + erlang_string(scheme) + "}";
  }
  for (std::string_view part : {parts.user, parts.host, parts.vhost}) {
    if (auto fault = encoding_fault(part)) return fault;
  }
  if (auto fault = port_fault(parts.host)) return fault;
  if (parts.vhost.find('/') != parts.vhost.npos) {
    return "{invalid_vhost," + erlang_string(parts.vhost) + "}";
  }
  return options_fault(parts.options);
}

std::string text(std::string_view shown, std::string_view fault) {
  return "\"" + std::string(shown) + "\" not a valid URI: {" + std::string(fault) + "," +
         erlang_string(shown) + "}";
}

std::string shown_of(const Parts& parts) {
  const std::string shown = std::string(parts.scheme) + "://" + std::string(parts.host);
  return parts.vhost.empty() ? shown : shown + "/" + std::string(parts.vhost);
}

std::string percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    unsigned byte = 0;
    const bool is_encoded =
        text[at] == '%' && at + 2 < text.size() &&
        std::from_chars(&text[at + 1], text.data() + at + 3, byte, 16).ptr == text.data() + at + 3;
    out += is_encoded ? static_cast<char>(byte) : text[at];
    if (is_encoded) at += 2;
  }
  return out;
}

}  // namespace

std::optional<std::string> amqp_uri_fault(std::string_view uri) {
  const auto parts = split(uri);
  // What stands in front of an @ may be a password.
  if (!parts) return text(uri.substr(uri.rfind('@') + 1), "{unable_to_parse_uri,no_scheme}");
  const auto fault = fault_of(*parts);
  if (!fault) return std::nullopt;
  return text(shown_of(*parts), *fault);
}

std::optional<AmqpUri> parse_amqp_uri(std::string_view text, std::string_view usual_vhost) {
  auto parts = split(text);
  if (!parts || fault_of(*parts)) return std::nullopt;
  AmqpUri uri{.tls = lower(parts->scheme) == "amqps", .shown = shown_of(*parts)};
  uri.user = percent_decoded(take_until(parts->user, ":"));
  uri.password = percent_decoded(parts->user);
  if (parts->host.starts_with('[')) uri.host = take_until(parts->host, "]").substr(1);
  uri.host += percent_decoded(take_until(parts->host, ":"));
  if (uri.host.empty() && !parts->host.empty()) uri.host = "localhost";
  uri.port = static_cast<std::uint16_t>(number(parts->host).value_or(uri.tls ? 5671 : 5672));
  uri.vhost = parts->vhost.empty() ? std::string(usual_vhost) : percent_decoded(parts->vhost);
  while (!parts->options.empty()) {
    std::string_view value = take_until(parts->options, "&");
    const std::string_view name = take_until(value, "=");
    uri.options.emplace(name, percent_decoded(value));
  }
  return uri;
}

std::string AmqpUri::option(std::string_view name) const {
  const auto found = options.find(name);
  return found == options.end() ? std::string() : found->second;
}

std::optional<std::int64_t> AmqpUri::number_option(std::string_view name) const {
  return number(option(name));
}

}  // namespace coney
