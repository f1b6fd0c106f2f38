#pragma once
// Decides what a move takes over, and names what stays behind or will behave differently. Pure.

#include <set>

#include "broker/config/config.h"
#include "mgmt-ui/features/moving/rabbit_api.h"

namespace coney::management::moving_in {

struct Note {
  std::string text;
  std::set<std::string> subjects{};
};

struct MovePlan {
  std::string refusal{};  // Why there can be no move.
  moving::MoveOrder order{};
  Definitions definitions{};                 // They include the parameters of the move.
  std::vector<PermissionRecord> grants{};    // The user needs these on RabbitMQ.
  std::map<std::string_view, Note> notes{};  // By kind.

  std::vector<std::string> differences{};  // What only RabbitMQ has, and users that only Coney has.

  boost::json::object summary() const;
};

// `order` has the addresses that the user has given, and the queues and deferred parameters of a
// move that is under way. `own` is what this broker has.
MovePlan plan_move(const Remote& remote, moving::MoveOrder order, const Definitions& own,
                   const Config& config);

}  // namespace coney::management::moving_in
