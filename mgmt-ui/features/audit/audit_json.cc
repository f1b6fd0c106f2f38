#include "mgmt-ui/features/audit/audit_json.h"

#include <boost/algorithm/string/predicate.hpp>
#include <boost/json.hpp>

#include "broker/topology/definitions/argument_json.h"

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::size_t kLongestText = 1024, kLongestValue = 8192;

// The URI need not be well-formed, because a password with a stray sign is still a password.
std::string without_credentials(std::string text) {
  const std::size_t scheme = text.find("://");
  if (scheme == std::string::npos) return text;
  const std::size_t host = scheme + 3, at = text.rfind('@');
  const std::size_t query = text.find('?', host);
  text.resize(std::min(text.size(), query));
  if (at != std::string::npos && at >= host) text.erase(host, at + 1 - host);
  return text;
}

bool names_secret(std::string_view key) {
  constexpr std::array kWords{"password", "secret", "token", "credential"};
  return std::ranges::any_of(kWords,
                             [key](const char* word) { return boost::icontains(key, word); });
}

void hide_secrets(json::value& value) {
  if (const json::string* text = value.if_string()) {
    value = json_text(without_credentials(std::string(*text)));
  } else if (json::array* array = value.if_array()) {
    for (json::value& each : *array) hide_secrets(each);
  } else if (json::object* object = value.if_object()) {
    for (auto& field : *object)
      names_secret(field.key()) ? void(field.value() = "(hidden)") : hide_secrets(field.value());
  }
}

std::string details_of(const AuditEvent& event) {
  json::object details;
  if (event.add_details) event.add_details(details);
  for (auto& field : details) {
    hide_secrets(field.value());
    if (json::serialize(field.value()).size() > kLongestValue) field.value() = "(too long)";
  }
  if (event.messages) details["messages"] = *event.messages;
  if (!event.is_confirmed) details["unconfirmed"] = true;
  return json::serialize(details);
}

}  // namespace

AuditEntry entry_of(const AuditEvent& event) {
  AuditEntry entry{.category = event.category,
                   .actor = *event.actor,
                   .kind = std::string(event.kind),
                   .action = std::string(event.action),
                   .vhost = event.vhost,
                   .name = event.name,
                   .related = event.related,
                   .reason = event.reason};
  // Some clients take their URI as their name.
  entry.actor.client = without_credentials(entry.actor.client);
  with_texts(entry,
             [](auto&... texts) { ((texts = json_text(texts.substr(0, kLongestText))), ...); });
  entry.details = details_of(event);
  return entry;
}

json::object audit_row(const AuditEntry& entry) {
  boost::system::error_code ignored;
  const json::value details = json::parse(entry.details, ignored);
  return {{"time", entry.time},
          {"node", entry.node},
          {"user", entry.actor.user},
          {"address", entry.actor.address},
          {"client", entry.actor.client},
          {"route", entry.actor.route},
          {"kind", entry.kind},
          {"action", entry.action},
          {"vhost", entry.vhost},
          {"name", entry.name},
          {"related", entry.related},
          {"reason", entry.reason},
          {"details", details.is_object() ? details.get_object() : json::object()}};
}

}  // namespace coney::management
