#pragma once
// One occurrence of a finding, from its start to its end, and what the alert targets know of it.
// Times are milliseconds since 1970. Pure.

#include <array>
#include <map>
#include <optional>

#include "mgmt-ui/base/body/row.h"

namespace coney::management::alerts {

using findings::Row;

// An incident passes these stages in order, and may skip one of the severities. The numbers are
// stored.
enum class Stage : std::uint8_t { kNone, kWarning, kCritical, kEnded };
std::string_view severity_name(Stage severity);

// The kind, the vhost and the name of a finding.
using FindingKey = std::array<std::string, 3>;
FindingKey key_of(Row finding);

struct Incident {
  struct Notice {
    Stage due{}, sent{};
    bool operator==(const Notice&) const = default;
  };

  std::string id{}, kind{}, vhost{}, name{};
  std::int64_t began_at = 0;
  std::optional<std::int64_t> ended_at{};
  Stage severity{};  // The highest that the finding has had.
  // The texts are those from when the finding reached that severity. Each has up to 1 KiB.
  std::string title{}, reason{}, fix{};
  std::string link{};                       // The dashboard's address, from "#" on.
  std::map<std::string, Notice> notices{};  // By the name of the target.

  FindingKey key() const { return {kind, vhost, name}; }
  // Takes the texts of a row of /api/coney/findings if it is more severe. Returns whether it is.
  bool escalate(Row finding);
  // Adds what another record of this incident knows. The order of the records does not matter.
  void merge(const Incident& other);
  // What the target has to be told next; kNone if it is up to date.
  Stage news_for(const std::string& target) const;

  bool operator==(const Incident&) const = default;
};

// The incident as users and targets get it.
boost::json::object incident_row(const Incident& incident);
// The same with its notices.
boost::json::object stored_incident(const Incident& incident);
// Reads either form. Returns nullopt if the row is not an incident.
std::optional<Incident> read_incident(Row row);

}  // namespace coney::management::alerts
