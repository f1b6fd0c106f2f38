#pragma once
// Encodes and decodes the fields of mail for a shard on another node. A node refers to itself as
// node 0, but its ids carry its real number on the wire. On the wire, 0 repeats the previous id.

#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/ids.h"
#include "broker/message/message.h"
#include "broker/message/parcel.h"
#include "broker/message/stored_message.h"
#include "broker/queue/wire/shared_messages.h"
#include "broker/slot_fields.h"
#include "persistence/message_facts.h"

namespace coney {

template <typename T>
concept Number = std::integral<T> && !std::same_as<T, bool>;

// The previous ids. The mail of a turn is mostly for the same queue, and from the same client.
using PeerIds = std::tuple<QueueId, ConnectionId>;

// Stands in the place of a message's persistence flag, and is followed by the message's number.
inline constexpr std::uint8_t kSharedMessage = 2;

class PeerWriter {
 public:
  explicit PeerWriter(NodeNumber self, SharedMessagesWriter* shared = nullptr)
      : self_(self), shared_(shared) {}
  PeerWriter(const PeerWriter&) = delete;
  PeerWriter& operator=(const PeerWriter&) = delete;

  // Writes the header that starts every batch: the indexes of the sending and receiving shards.
  void begin(std::uint8_t from, std::uint8_t to) { bytes_.copy(std::string{char(from), char(to)}); }
  bool empty() const { return size() == 0; }
  static bool at_end() { return false; }  // See PeerReader.
  std::size_t size() const { return bytes_.size(); }
  ParcelWriter& bytes() { return bytes_; }
  bool shares(const Message& message) const { return shared_ && shared_->shares(message); }
  // These methods return all written bytes, and reset the writer.
  Parcel take_parcel() {
    last_ = {};
    return bytes_.take();
  }
  std::string take() {
    last_ = {};
    return bytes_.take_joined();
  }

  template <Number T>
  void operator()(T number) {
    bytes_.number(static_cast<std::uint64_t>(number));
  }
  void operator()(bool value) { (*this)(std::uint8_t{value}); }
  template <typename T>
  requires std::is_enum_v<T>
  void operator()(T value) { (*this)(static_cast<std::uint64_t>(value)); }
  void operator()(const std::string& text) {
    (*this)(text.size());
    bytes_.copy(text);
  }
  template <typename Tag>
  void operator()(const SlotId<Tag>& id) {
    auto& last = std::get<SlotId<Tag>>(last_);
    if (id == last) return (*this)(NodeNumber{});
    last = id;
    const NodeNumber node = node_of(id.shard);
    (*this)(node == NodeNumber{} ? self_ : node);
    // An id may name only a shard, without a slot.
    (*this)(static_cast<std::uint16_t>(id.shard) % kMaxShards);
    (*this)(id.slot);
    (*this)(id.generation);
  }
  void operator()(const MessageRef& message) {
    if (shares(*message)) {
      (*this)(kSharedMessage);
      return (*this)(shared_->number_of(message));
    }
    (*this)(message->persistent());
    bytes_.message(message);
  }
  template <typename T>
  void operator()(const std::vector<T>& list) {
    (*this)(list.size());
    for (const T& each : list) (*this)(each);
  }
  // Composite types list their fields in visit_parts(); see peer_parts.h and peer_mail.cc.
  template <typename T>
  requires std::is_class_v<T>
  void operator()(const T& value) { visit_parts(*this, value); }

 private:
  const NodeNumber self_;
  SharedMessagesWriter* const shared_;
  ParcelWriter bytes_;
  PeerIds last_;
};

class PeerReader {
 public:
  PeerReader(std::string_view bytes, NodeNumber self,
             const std::vector<MessageRef>* shared = nullptr)
      : fields_(bytes), self_(self), shared_(shared) {}

  bool ok() const { return fields_.ok(); }
  bool at_end() const { return fields_.left() == 0; }
  void fail() { fields_.fail(); }
  std::string_view take(std::uint64_t size) { return fields_.take(size); }

  template <Number T>
  void operator()(T& number) {
    std::uint64_t value = 0;
    fields_(value);
    number = static_cast<T>(value);
  }
  void operator()(bool& value) { fields_(value); }
  template <typename T>
  requires std::is_enum_v<T>
  void operator()(T& value) { fields_(value); }
  void operator()(std::string& text) { fields_(text); }
  template <typename Tag>
  void operator()(SlotId<Tag>& id) {
    NodeNumber node{};
    std::uint64_t shard = 0;
    auto& last = std::get<SlotId<Tag>>(last_);
    fields_(node);
    if (node == NodeNumber{}) return void(id = last);
    fields_(shard);
    (*this)(id.slot);
    (*this)(id.generation);
    id.shard = shard_of(node == self_ ? NodeNumber{} : node, shard % kMaxShards);
    last = id;
  }
  void operator()(MessageRef& message) {
    std::uint64_t form = 0, number = 0;
    fields_(form);
    fields_(number);
    if (form == kSharedMessage) {
      message = shared_ && number < shared_->size() ? (*shared_)[number] : MessageRef();
    } else {
      message = StoredMessage::decode(fields_.take(number), form != 0);
    }
    if (!message) fields_.fail();
  }
  template <typename T>
  void operator()(std::vector<T>& list) {
    std::uint64_t count = 0;
    fields_(count);
    if (count > fields_.left()) return fields_.fail();
    list.resize(count);
    for (T& each : list) (*this)(each);
  }
  template <typename T>
  requires std::is_class_v<T>
  void operator()(T& value) { visit_parts(*this, value); }

 private:
  FieldReader fields_;
  const NodeNumber self_;
  const std::vector<MessageRef>* const shared_;
  PeerIds last_;
};

}  // namespace coney
