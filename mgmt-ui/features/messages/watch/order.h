#pragma once
// What a watch looks for, and for how long. It is immutable, so any thread may use it.

#include <chrono>
#include <optional>
#include <string>

#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/messages/browse/message_filter.h"

namespace coney::management::watch {

class Order {
 public:
  static constexpr std::size_t kMostBytes = 8192;  // Of the request's body.
  static constexpr std::int64_t kUsualSeconds = 60, kMostSeconds = 3600;

  // Wrong and unknown fields become faults of the body.
  explicit Order(JsonBody& body);

  std::chrono::seconds duration() const { return duration_; }
  // The fields of the filter, as they were given.
  const boost::json::object& filter() const { return filter_; }
  // A dead letter also matches by the exchanges and routing keys that it had before.
  bool matches(const MessageRef& message) const;

 private:
  std::optional<std::string> read_field(JsonBody& body, std::string_view name);
  bool matches_ids(const Message& message) const;
  bool matches_address(const Message& message) const;

  std::chrono::seconds duration_;
  boost::json::object filter_;
  std::optional<std::string> message_id_, correlation_id_, exchange_, routing_key_;
  MessageFilter content_;
};

}  // namespace coney::management::watch
