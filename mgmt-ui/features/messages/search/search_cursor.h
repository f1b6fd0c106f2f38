#pragma once
// The place at which a search continues. The client carries it from request to request, so any
// node can answer the next one. It grants nothing. Pure; any thread.

#include <optional>
#include <string>
#include <string_view>

#include "broker/queue/interfaces/browsing.h"

namespace coney::management {

struct SearchCursor {
  std::string queue{};                  // If it has been deleted, the next name takes its place.
  std::optional<MessagePlace> place{};  // Is nullopt until the queue has been begun.

  // The text needs no escaping in a URL or a shell.
  std::string text() const;
  static std::optional<SearchCursor> parse(std::string_view text);
  bool operator==(const SearchCursor&) const = default;
};

}  // namespace coney::management
