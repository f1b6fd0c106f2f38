#pragma once
// One line of the audit log, and its encoding for other nodes. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coney {

// Each category has its own share of the file, so a flood pushes out only its own kind. The
// numbers are stored.
enum class AuditCategory : std::uint8_t {
  kOperators,     // What was done through the HTTP API, the dashboard or coneyctl.
  kApplications,  // What AMQP clients and the broker have done to lasting objects.
  kTemporary,     // The same for temporary queues and exchanges.
  kRefusals,
  kNodes,  // Starts, stops and alarms.
  kLeaders,
};
inline constexpr std::size_t kAuditCategories = 6;

struct Actor {
  std::string user{}, address{}, client{};
  std::string route{};  // "amqp", "http", "dashboard", "coneyctl" or "broker"

  bool operator==(const Actor&) const = default;
};

struct AuditEntry {
  // The incarnation of the node that has recorded the entry, and the entry's number there.
  std::int64_t origin = 0, sequence = 0;
  std::int64_t time = 0;  // Milliseconds since 1970.
  AuditCategory category{};
  std::string node{};
  Actor actor{};
  std::string kind{}, action{}, vhost{}, name{};
  std::string related{};  // A second object that the entry is about, such as a binding's source.
  std::string reason{};
  std::string details{};  // A JSON object.

  bool operator==(const AuditEntry&) const = default;
};

// Calls `use` with all texts of the entry, in the order in which they are stored.
decltype(auto) with_texts(auto& entry, auto use) {
  return use(entry.node, entry.actor.user, entry.actor.address, entry.actor.client,
             entry.actor.route, entry.kind, entry.action, entry.vhost, entry.name, entry.related,
             entry.reason, entry.details);
}

// The highest sequence number that a node has of each origin.
using AuditProgress = std::map<std::int64_t, std::int64_t>;

std::string encode_audit(const std::vector<AuditEntry>& entries);
std::string encode_audit(const AuditProgress& progress);
// Both return nullopt if the bytes are malformed.
std::optional<std::vector<AuditEntry>> decode_audit_entries(std::string_view bytes);
std::optional<AuditProgress> decode_audit_progress(std::string_view bytes);

}  // namespace coney
