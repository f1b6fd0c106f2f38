#include "protocols/stomp/frame.h"

#include <utility>

namespace stomp {

Command command_named(std::string_view name) {
  static constexpr std::pair<std::string_view, Command> kCommands[] = {
      {"SEND", Command::kSend},
      {"ACK", Command::kAck},
      {"NACK", Command::kNack},
      {"BEGIN", Command::kBegin},
      {"COMMIT", Command::kCommit},
      {"ABORT", Command::kAbort},
      {"SUBSCRIBE", Command::kSubscribe},
      {"UNSUBSCRIBE", Command::kUnsubscribe},
      {"CONNECT", Command::kConnect},
      {"STOMP", Command::kConnect},
      {"DISCONNECT", Command::kDisconnect},
  };
  for (const auto& [text, command] : kCommands) {
    if (text == name) return command;
  }
  return Command::kUnknown;
}

std::optional<bool> parse_flag(std::string_view text) {
  if (text == "true" || text == "True") return true;
  if (text == "false" || text == "False") return false;
  return std::nullopt;
}

std::optional<bool> Frame::flag(std::string_view header) const {
  return parse_flag(find(header).value_or(""));
}

KeptFrame::KeptFrame(const Frame& frame) : frame_(frame) {
  const auto visit_views = [this](const auto& visit) {
    visit(frame_.name);
    visit(frame_.body);
    for (Header& header : frame_.headers) {
      visit(header.name);
      visit(header.value);
    }
  };
  std::size_t size = 0;
  visit_views([&size](std::string_view view) { size += view.size(); });
  bytes_.reserve(size);  // So that no view moves.
  visit_views([this](std::string_view& view) {
    const std::size_t at = bytes_.size();
    view = std::string_view(bytes_.append(view)).substr(at);
  });
}

std::vector<std::string_view> split_list(std::string_view list) {
  std::vector<std::string_view> items;
  for (std::size_t comma = 0; (comma = list.find(',')) != std::string_view::npos;) {
    items.push_back(list.substr(0, comma));
    list.remove_prefix(comma + 1);
  }
  items.push_back(list);
  return items;
}

}  // namespace stomp
