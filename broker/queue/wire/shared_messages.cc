#include "broker/queue/wire/shared_messages.h"

#include "broker/queue/wire/peer_fields.h"

namespace coney {
namespace {

enum class SharedFrame : std::uint8_t { kCount, kMessages };

Parcel count_frame(std::size_t count) {
  ParcelWriter frame;
  frame.copy(kSharedMessagesMark);
  frame.number(static_cast<std::uint8_t>(SharedFrame::kCount));
  frame.number(count);
  return frame.take();
}

}  // namespace

std::uint64_t SharedMessagesWriter::number_of(const MessageRef& message) {
  const auto [known, is_new] = numbers_.try_emplace(&*message, messages_.size());
  if (!is_new) return known->second;
  messages_.push_back(message);
  if (open_.size() == 0) {
    open_.copy(kSharedMessagesMark);
    open_.number(static_cast<std::uint8_t>(SharedFrame::kMessages));
  }
  open_.number(message->persistent() ? 1 : 0);
  open_.message(message);
  if (open_.size() >= kLargeMessage) flush();
  return known->second;
}

void SharedMessagesWriter::flush() {
  if (open_.size() != 0) frames_.push_back(open_.take());
}

void SharedMessagesWriter::end_turn() {
  if (messages_.empty()) return;
  flush();
  frames_.insert(frames_.begin(), count_frame(messages_.size()));
  frames_.push_back(count_frame(0));
  decltype(messages_)().swap(messages_);
  decltype(numbers_)().swap(numbers_);
}

void SharedMessagesReader::receive(std::string_view frame) {
  constexpr std::size_t kMostMessages = std::size_t{1} << 26;
  PeerReader fields(frame, NodeNumber{});
  fields.take(kSharedMessagesMark.size());
  SharedFrame kind{};
  fields(kind);
  if (kind == SharedFrame::kCount) {
    std::size_t count = 0;
    fields(count);
    *this = {};
    if (count != 0 && count <= kMostMessages)
      messages_ = std::make_shared<std::vector<MessageRef>>(count);
    return;
  }
  while (messages_ && arrived_ < messages_->size() && fields.ok() && !fields.at_end())
    fields((*messages_)[arrived_++]);
  if (!fields.ok()) *this = {};
}

}  // namespace coney
