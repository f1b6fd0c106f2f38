#pragma once
// The expression of a topic permission, with its variables (TopicVariables) replaced. {client_id}
// is known only when a client asks: what it gives is compiled for the client and kept for a while.
// Any thread may match, and keeps its own compiled expressions.

#include <optional>
#include <string>
#include <string_view>

#include "broker/model/auth/permission_pattern.h"

namespace coney {

class TopicPattern {
 public:
  static constexpr std::size_t kClientsKept = 4096;

  TopicPattern() = default;  // It matches nothing.
                             // `known.client_id` is not looked at.
  TopicPattern(std::string_view expression, TopicVariables known);

  // Without a client id {client_id} stays in the expression as it is. What does not compile matches
  // nothing.
  bool matches(std::string_view routing_key, std::optional<std::string_view> client_id) const;

 private:
  using Compiled = std::optional<PermissionPattern>;
  const Compiled& for_client(std::string_view client_id) const;

  std::string username_, vhost_;
  std::string per_client_;  // the expression, when it names {client_id}
  Compiled pattern_;
};

}  // namespace coney
