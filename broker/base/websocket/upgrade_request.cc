#include "broker/base/websocket/upgrade_request.h"

#include <fmt/format.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <boost/beast/core/detail/base64.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/rfc7230.hpp>
#include <sstream>

namespace coney {
namespace {

namespace base64 = boost::beast::detail::base64;
namespace http = boost::beast::http;
using boost::beast::iequals;
using Request = http::request<http::empty_body>;

// The client is told only `reason`, which is constant. `detail` is the client's own text.
UpgradeAnswer refused(http::status status, std::string_view reason, std::string_view detail = {}) {
  const bool asks_for_upgrade = status == http::status::upgrade_required;
  return {
      fmt::format(
          "HTTP/1.1 {} {}\r\n{}Content-Type: text/plain\r\nContent-Length: {}\r\n\r\n{}\n",
          static_cast<unsigned>(status), std::string_view(http::obsolete_reason(status)),
          asks_for_upgrade
              ? "Connection: Upgrade, close\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
              : "Connection: close\r\n",
          reason.size() + 1, reason),
      fmt::format("WebSocket refused: {}{}{}", reason, detail.empty() ? "" : ": ",
                  detail.substr(0, 200))};
}

std::optional<std::string> from_base64(std::string_view text) {
  std::string bytes(base64::decoded_size(text.size() + 3), '\0');
  const auto [written, read] = base64::decode(bytes.data(), text.data(), text.size());
  if (text.find_first_not_of('=', read) != std::string_view::npos) return std::nullopt;
  bytes.resize(written);
  return bytes;
}

std::string accept_value(std::string_view key) {
  const std::string text = fmt::format("{}258EAFA5-E914-47DA-95CA-C5AB0DC85B11", key);
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  std::string value(base64::encoded_size(digest.size()), '\0');
  base64::encode(value.data(), digest.data(), digest.size());
  return value;
}

// A list may be spread over several fields of the same name.
std::string list_in(const Request& request, http::field name) {
  std::string list;
  for (auto [field, end] = request.equal_range(name); field != end; ++field) {
    list.append(list.empty() ? "" : ",").append(field->value());
  }
  return list;
}

bool has_token(const Request& request, http::field name, std::string_view token) {
  const std::string list = list_in(request, name);
  return http::token_list(list).exists(token);
}

std::string_view without_outer_slashes(std::string_view path) {
  if (path.starts_with('/')) path.remove_prefix(1);
  if (path.ends_with('/')) path.remove_suffix(1);
  return path;
}

// Only browsers send an origin, and only they need to be kept from acting for a foreign page.
bool is_allowed_origin(const Request& request, const WebSocketOptions& options) {
  if (options.origins.empty() || request.count(http::field::origin) == 0) return true;
  const std::string origin = list_in(request, http::field::origin);
  return std::ranges::any_of(options.origins, [&](const std::string& allowed) {
    return allowed == "*" || iequals(allowed, origin);
  });
}

std::optional<UpgradeAnswer> refusal_of(const Request& request, const WebSocketOptions& options) {
  constexpr std::size_t kKeySize = 16;
  const std::string_view target = request.target();
  const std::string_view path = target.substr(0, target.find('?'));  // A query may hold secrets.
  if (without_outer_slashes(path) != without_outer_slashes(options.path)) {
    return refused(http::status::not_found, "there is no WebSocket at this path", path);
  }
  if (request.version() != 11 || !has_token(request, http::field::connection, "upgrade") ||
      !has_token(request, http::field::upgrade, "websocket") ||
      request[http::field::sec_websocket_version] != "13") {
    return refused(http::status::upgrade_required, "this port serves only WebSockets, version 13");
  }
  if (from_base64(request[http::field::sec_websocket_key]).value_or("").size() != kKeySize) {
    return refused(http::status::bad_request, "Sec-WebSocket-Key is not valid");
  }
  if (!is_allowed_origin(request, options)) {
    return refused(http::status::forbidden, "the origin is not allowed",
                   request[http::field::origin]);
  }
  return std::nullopt;
}

// Browsers insist on an answer in their own spelling, so the case matters.
std::string_view chosen_subprotocol(const Request& request, const WebSocketOptions& options) {
  const std::string offers = list_in(request, http::field::sec_websocket_protocol);
  for (const std::string& subprotocol : options.subprotocols) {
    for (const auto offer : http::token_list(offers)) {
      if (offer == subprotocol) return subprotocol;
    }
  }
  return {};
}

// All connections of a thread share one compressor, so the server's window cannot be limited.
bool is_acceptable_compression(std::string_view offer) {
  const auto is_harmless = [](const auto& parameter) {
    return iequals(parameter.first, "client_max_window_bits") ||
           iequals(parameter.first, "client_no_context_takeover") ||
           iequals(parameter.first, "server_no_context_takeover");
  };
  const http::ext_list list(offer);
  const auto extension = list.begin();
  return extension != list.end() && iequals(extension->first, "permessage-deflate") &&
         std::all_of(extension->second.begin(), extension->second.end(), is_harmless);
}

// Returns the extension to answer with, or an empty text. The offers are parsed one by one, because
// Beast gives a last offer without parameters those of the offer before it.
std::string_view chosen_compression(const Request& request) {
  std::istringstream offers(list_in(request, http::field::sec_websocket_extensions));
  for (std::string offer; std::getline(offers, offer, ',');) {
    if (is_acceptable_compression(offer)) {
      return "permessage-deflate; server_no_context_takeover; client_no_context_takeover";
    }
  }
  return {};
}

std::optional<HttpLogin> basic_login(const Request& request) {
  constexpr std::string_view kScheme = "Basic ";
  const std::string_view field = request[http::field::authorization];
  if (!iequals(field.substr(0, kScheme.size()), kScheme)) return std::nullopt;
  const std::string pair = from_base64(field.substr(kScheme.size())).value_or("");
  const std::size_t colon = pair.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return HttpLogin{pair.substr(0, colon), pair.substr(colon + 1)};
}

UpgradeAnswer answer_to(const Request& request, const WebSocketOptions& options) {
  if (auto refusal = refusal_of(request, options)) return std::move(*refusal);
  const std::string_view subprotocol = chosen_subprotocol(request, options);
  if (subprotocol.empty() && options.needs_subprotocol) {
    return refused(http::status::bad_request, "no subprotocol that this port serves is offered",
                   request[http::field::sec_websocket_protocol]);
  }
  const std::string_view compression = options.compresses ? chosen_compression(request) : "";
  UpgradeAnswer answer{
      .response =
          "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n",
      .compresses = !compression.empty()};
  const auto add = [&answer](std::string_view name, std::string_view value) {
    if (!value.empty()) answer.response += fmt::format("{}: {}\r\n", name, value);
  };
  add("Sec-WebSocket-Accept", accept_value(request[http::field::sec_websocket_key]));
  add("Sec-WebSocket-Protocol", subprotocol);
  add("Sec-WebSocket-Extensions", compression);
  add("Strict-Transport-Security", options.hsts_policy);
  answer.response += "\r\n";
  if (options.takes_http_login) answer.login = basic_login(request);
  return answer;
}

UpgradeAnswer answer_to_header(std::string_view header, const WebSocketOptions& options) {
  http::request_parser<http::empty_body> parser;
  parser.header_limit(UpgradeRequest::kMaxSize);
  boost::beast::error_code error;
  parser.put(boost::asio::const_buffer(header.data(), header.size()), error);
  if (error || !parser.is_done())
    return refused(http::status::bad_request, "the request is not valid HTTP, or has a body");
  return answer_to(parser.get(), options);
}

}  // namespace

std::optional<UpgradeAnswer> UpgradeRequest::take(std::string_view bytes,
                                                  const WebSocketOptions& options) {
  constexpr std::string_view kMethod = "GET ", kEnd = "\r\n\r\n";
  const std::size_t searched = bytes_.size() - std::min(bytes_.size(), kEnd.size() - 1);
  bytes_ += bytes;
  const std::string_view head = std::string_view(bytes_).substr(0, kMaxSize);
  if (!kMethod.starts_with(head.substr(0, kMethod.size()))) {
    return refused(http::status::bad_request, "a WebSocket begins with an HTTP GET request");
  }
  const std::size_t end = head.find(kEnd, searched);
  if (end == std::string_view::npos) {
    if (head.size() < kMaxSize) return std::nullopt;
    return refused(http::status::request_header_fields_too_large, "the request is too large");
  }
  UpgradeAnswer answer = answer_to_header(head.substr(0, end + kEnd.size()), options);
  bytes_.erase(0, end + kEnd.size());
  return answer;
}

UpgradeAnswer too_many_websockets() {
  return refused(http::status::service_unavailable, "the listener has reached max_connections");
}

}  // namespace coney
