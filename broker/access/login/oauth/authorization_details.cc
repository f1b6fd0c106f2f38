#include "broker/access/login/oauth/authorization_details.h"

#include <fmt/format.h>

#include <boost/json/value.hpp>
#include <set>

#include "broker/access/login/backend/words.h"
#include "broker/access/login/oauth/scopes.h"
#include "broker/access/login/oauth/token.h"

namespace coney {
namespace {

// A field is one text or a list of texts.
std::set<std::string_view> texts_in(const boost::json::object& detail, std::string_view name) {
  std::set<std::string_view> texts;
  const auto add = [&texts](const boost::json::value& each) {
    if (each.is_string()) texts.insert(each.get_string());
  };
  if (const boost::json::value* field = detail.if_contains(name))
    field->is_array() ? void(std::ranges::for_each(field->get_array(), add)) : add(*field);
  return texts;
}

// Returns VHOST/NAME/KEY, or nullopt if the location is in another cluster or is ambiguous.
std::optional<std::string> path_of_location(std::string_view location, const std::string& cluster) {
  std::map<std::string, std::string> parts;
  for (const std::string& part : words_of(location, "/")) {
    if (const auto pair = words_of(part, ":"); pair.size() > 1) parts[pair[0]] = pair[1];
  }
  const auto part = [&parts](const char* name, const std::string& otherwise = "*") {
    return parts.contains(name) ? parts[name] : otherwise;
  };
  const std::string name = part("queue", part("exchange"));
  if (!ScopePattern(part("cluster", ""), {}).matches(cluster, "{vhost}") ||
      name != part("exchange", name))
    return std::nullopt;
  return fmt::format("{}/{}/{}", part("vhost"), name, part("routing-key"));
}

void add_detail(const boost::json::object& detail, const std::string& id,
                std::vector<std::string>& scopes) {
  const auto actions = texts_in(detail, "actions");
  for (const std::string_view location : texts_in(detail, "locations")) {
    const auto path = path_of_location(location, id);
    if (!path) continue;
    for (const char* access : {"configure", "write", "read"}) {
      if (actions.contains(access)) scopes.push_back(fmt::format("{}.{}:{}", id, access, *path));
    }
    for (const char* tag : {"administrator", "monitoring", "policymaker", "management"}) {
      if (actions.contains(tag)) scopes.push_back(fmt::format("{}.tag:{}", id, tag));
    }
  }
}

}  // namespace

std::vector<std::string> scopes_in_details(const boost::json::object& claims,
                                           const ResourceServerConfig& server) {
  std::vector<std::string> scopes;
  const boost::json::value* details = claims.if_contains("authorization_details");
  if (server.type.empty() || !details || !details->is_array()) return scopes;
  for (const boost::json::value& each : details->get_array()) {
    if (each.is_object() && text_field(each.get_object(), "type") == server.type)
      add_detail(each.get_object(), server.id, scopes);
  }
  return scopes;
}

}  // namespace coney
