#pragma once
// What the API and the findings know about clients.
// The field names are part of the API and of the traffic between nodes.

#include "mgmt-ui/base/body/field_list.h"

namespace coney::management {

struct ClientNameView {
  std::optional<std::string> user_provided_name{};  // Never an empty string.
  std::optional<std::string> container_id{};        // Only clients of AMQP 1.0 have one.

  static void fields(auto& self, const auto& field) {
    field("user_provided_name", self.user_provided_name);
    field("container_id", self.container_id);
  }
};

// A row of /api/coney/unroutable.
struct UnroutableView {
  std::string vhost{}, exchange{}, routing_key{}, user{}, connection{};
  std::uint64_t returned = 0, dropped = 0;
  std::uint64_t first_at = 0, last_at = 0;  // Milliseconds since 1970.
  ClientNameView client{};
  std::optional<bool> broadcast{};  // True for a fanout exchange, and otherwise missing.

  static void fields(auto& self, const auto& field) {
    field("vhost", self.vhost);
    field("exchange", self.exchange);
    field("routing_key", self.routing_key);
    field("user", self.user);
    field("connection", self.connection);
    field("returned", self.returned);
    field("dropped", self.dropped);
    field("first_at", self.first_at);
    field("last_at", self.last_at);
    ClientNameView::fields(self.client, field);
    field("broadcast", self.broadcast);
  }
};

// Part of a message in /api/coney/queues/{vhost}/{name}/unacked.
struct UnackedView {
  static constexpr std::string_view kList = "messages";

  std::uint64_t position = 0;
  std::optional<std::string> consumer_tag{};  // Missing after basic.get.
  ClientNameView client{};
  std::string user{};
  double age = 0;                         // Seconds.
  std::optional<std::int64_t> timeout{};  // Milliseconds.

  static void fields(auto& self, const auto& field) {
    field("position", self.position);
    field.or_null("consumer_tag", self.consumer_tag);
    ClientNameView::fields(self.client, field);
    field("user", self.user);
    field("age", self.age);
    field.or_null("timeout", self.timeout);
  }
};

}  // namespace coney::management
