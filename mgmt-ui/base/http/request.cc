#include "mgmt-ui/base/http/request.h"

#include <algorithm>

#include "amqp/wire.h"

namespace coney::management {
namespace {

bool is_printable(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) > ' '; });
}

// "/a/b" into a and b.
bool split_path(std::string_view path, std::vector<std::string>& segments) {
  while (!path.empty()) {
    path.remove_prefix(1);
    const std::size_t end = std::min(path.find('/'), path.size());
    auto segment = percent_decode(path.substr(0, end), false);
    if (!segment) return false;
    segments.push_back(std::move(*segment));
    path.remove_prefix(end);
  }
  if (!segments.empty() && segments.back().empty()) segments.pop_back();
  return true;
}

}  // namespace

std::string_view Request::header(std::string_view name) const {
  auto found = std::ranges::find(headers, name, &std::pair<std::string, std::string>::first);
  return found == headers.end() ? std::string_view() : found->second;
}

std::optional<std::string_view> Request::parameter(std::string_view name) const {
  auto found = std::ranges::find(query, name, &std::pair<std::string, std::string>::first);
  if (found == query.end()) return std::nullopt;
  return found->second;
}

Request with_login_of(const Request& request) {
  Request other{.peer = request.peer, .vhost = request.vhost, .login = request.login};
  for (const auto& [name, value] : request.headers) {
    if (name == "authorization" || name == "cookie") other.headers.emplace_back(name, value);
  }
  return other;
}

std::optional<std::string> percent_decode(std::string_view text, bool form) {
  std::string spaced(text);
  if (form) std::ranges::replace(spaced, '+', ' ');
  std::optional<std::string> decoded = amqp10::percent_decode(spaced);
  if (decoded && !amqp::is_utf8(*decoded)) decoded.reset();
  return decoded;
}

std::optional<Query> parse_query(std::string_view text) {
  Query query;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('&'), text.size());
    const std::string_view pair = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (pair.empty()) continue;
    const std::size_t equals = std::min(pair.find('='), pair.size());
    auto name = percent_decode(pair.substr(0, equals), true);
    auto value = percent_decode(pair.substr(std::min(equals + 1, pair.size())), true);
    if (!name || !value) return std::nullopt;
    query.emplace_back(std::move(*name), std::move(*value));
  }
  return query;
}

bool parse_target(Request& request) {
  const std::string_view target = request.target;
  if (!target.starts_with('/') || !is_printable(target)) return false;
  const std::size_t question = std::min(target.find('?'), target.size());
  request.path.clear();
  if (!split_path(target.substr(0, question), request.path)) return false;
  auto query = parse_query(target.substr(std::min(question + 1, target.size())));
  if (!query) return false;
  request.query = std::move(*query);
  return true;
}

}  // namespace coney::management
