#include "broker/model/message/message.h"

#include <cstring>
#include <new>

#include "amqp/wire.h"

namespace coney {

inline char* MessageBuilder::allocate(const Sizes& sizes, std::size_t blind_size, bool persistent,
                                      bool borrows) {
  const std::size_t bytes = sizes.routing + sizes.header + sizes.body + blind_size;
  void* memory = std::malloc(sizeof(Message) + (borrows ? sizeof(Message::Loan) : bytes));
  if (!memory) throw std::bad_alloc();
  auto* message = new (memory) Message;
  message->routing_size_ = static_cast<std::uint16_t>(sizes.routing);
  message->header_size_ = static_cast<std::uint32_t>(sizes.header);
  message->body_size_ = sizes.body;
  message->blind_size_ = static_cast<std::uint32_t>(blind_size);
  message->persistent_ = persistent;
  message->borrows_ = borrows;
  message_.message_ = message;
  return message->own_data();
}

MessageBuilder::MessageBuilder(std::string_view exchange, std::string_view routing_key,
                               std::string_view header, std::uint64_t body_size, bool persistent,
                               std::string_view blind_copies)
    : missing_(body_size) {
  const std::size_t routing_size = 2 + exchange.size() + routing_key.size();
  char* to = allocate({routing_size, header.size(), body_size}, blind_copies.size(), persistent);
  to = amqp::wire::store_short_string(to, exchange);
  to = amqp::wire::store_short_string(to, routing_key);
  to = amqp::wire::store_bytes(to, header);
  if (!blind_copies.empty()) amqp::wire::store_bytes(to + body_size, blind_copies);
}

MessageBuilder::MessageBuilder(std::string_view bytes, const Sizes& sizes, bool persistent) {
  const std::size_t blind_size = bytes.size() - sizes.routing - sizes.header - sizes.body;
  std::memcpy(allocate(sizes, blind_size, persistent), bytes.data(), bytes.size());
}

MessageRef MessageBuilder::borrowing(std::shared_ptr<const FileOrigin> owner,
                                     std::string_view bytes, const Sizes& sizes, bool persistent) {
  const std::size_t blind_size = bytes.size() - sizes.routing - sizes.header - sizes.body;
  MessageBuilder builder;
  new (builder.allocate(sizes, blind_size, persistent, true))
      Message::Loan{bytes.data(), std::move(owner)};
  return builder.finish();
}

void Message::end_loan() {
  std::destroy_at(loan());
}

MessageRef MessageBuilder::like(const Message& other, std::string_view body) {
  assert(body.size() == other.body_size_ && other.blind_size_ == 0 && !other.has_died());
  MessageBuilder builder;
  char* to = builder.allocate({other.routing_size_, other.header_size_, body.size()}, 0,
                              other.persistent_);
  amqp::wire::store_bytes(amqp::wire::store_bytes(to, other.envelope()), body);
  return builder.finish();
}

void MessageBuilder::append(std::string_view body_part) {
  Message& message = *message_.message_;
  char* end =
      message.own_data() + message.routing_size_ + message.header_size_ + message.body_size_;
  amqp::wire::store_bytes(end - missing_, body_part);
  missing_ -= body_part.size();
}

void MessageBuilder::mark_died(bool has_one_key) {
  message_.message_->life_ = has_one_key ? Message::Life::kDiedWithNewKey : Message::Life::kDied;
}

}  // namespace coney
