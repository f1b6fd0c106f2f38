#pragma once
// What the API and the findings know about alerts. Times are milliseconds since 1970.
// The field names are part of the API and of the traffic between nodes.

#include "mgmt-ui/base/body/field_list.h"

namespace coney::management {

// What the reporting node says about its deliveries to one target.
struct AlertDeliveryView {
  static constexpr std::string_view kByTarget = "deliveries";

  std::uint64_t waiting = 0, failures = 0;
  std::optional<std::int64_t> succeeded_at{};
  std::string error{};

  static void fields(auto& self, const auto& field) {
    field("waiting", self.waiting);
    field("failures", self.failures);
    field.or_null("succeeded_at", self.succeeded_at);
    field("error", self.error);
  }
};

// Part of a row of /api/coney/alert-targets.
struct AlertTargetView {
  static constexpr const char* kInvalid = "invalid";

  std::string name{};
  AlertDeliveryView delivery{};
  std::string state{}, node{};

  static void fields(auto& self, const auto& field) {
    field("name", self.name);
    AlertDeliveryView::fields(self.delivery, field);
    field("state", self.state);
    field("node", self.node);
  }
};

// A row of /api/coney/mutes.
struct MuteView {
  std::string kind{}, vhost{}, name{};
  std::int64_t until = 0;
  std::string user{}, reason{};

  static void fields(auto& self, const auto& field) {
    field("kind", self.kind);
    field("vhost", self.vhost);
    field("name", self.name);
    field("until", self.until);
    field("user", self.user);
    field("reason", self.reason);
  }
};

}  // namespace coney::management
