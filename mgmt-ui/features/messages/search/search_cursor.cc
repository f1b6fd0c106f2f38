#include "mgmt-ui/features/messages/search/search_cursor.h"

#include <boost/algorithm/hex.hpp>

#include "mgmt-ui/features/messages/browse/message_cursor.h"

namespace coney::management {

std::string SearchCursor::text() const {
  return boost::algorithm::hex_lower(queue) + (place ? "." + cursor_text(*place) : "");
}

std::optional<SearchCursor> SearchCursor::parse(std::string_view text) {
  const std::string name(text.substr(0, text.find('.')));
  if (name.size() % 2 != 0 || name.find_first_not_of("0123456789abcdef") != std::string::npos)
    return std::nullopt;
  SearchCursor cursor{boost::algorithm::unhex(name)};
  if (name.size() == text.size()) return cursor;
  cursor.place = parse_cursor(text.substr(name.size() + 1));
  return cursor.place ? std::optional(cursor) : std::nullopt;
}

}  // namespace coney::management
