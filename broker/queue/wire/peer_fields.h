#pragma once
// Adds ids and messages to the encoding of persistence/fields.h, for mail to a shard on another
// node. A node refers to itself as node 0, but its ids carry its real number on the wire. On the
// wire, 0 repeats the previous id.

#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "broker/base/ids.h"
#include "broker/model/message/message.h"
#include "broker/model/message/parcel.h"
#include "broker/model/message/stored_message.h"
#include "broker/queue/wire/shared_messages.h"
#include "persistence/fields.h"

namespace coney {

// The previous ids. The mail of a turn is mostly for the same queue, and from the same client.
using PeerIds = std::tuple<QueueId, ConnectionId>;

// Stands in the place of a message's persistence flag, and is followed by the message's number.
inline constexpr std::uint8_t kSharedMessage = 2;

class PeerWriter : public BasicFieldWriter<PeerWriter> {
 public:
  explicit PeerWriter(NodeNumber self, SharedMessagesWriter* shared = nullptr)
      : self_(self), shared_(shared) {}
  PeerWriter(const PeerWriter&) = delete;
  PeerWriter& operator=(const PeerWriter&) = delete;

  // Writes the header that starts every batch: the indexes of the sending and receiving shards.
  void begin(std::uint8_t from, std::uint8_t to) { bytes_.copy(std::string{char(from), char(to)}); }
  bool empty() const { return size() == 0; }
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

  void number(std::uint64_t value) { bytes_.number(value); }
  void append(std::string_view bytes) { bytes_.copy(bytes); }

  using BasicFieldWriter::operator();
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

 private:
  const NodeNumber self_;
  SharedMessagesWriter* const shared_;
  ParcelWriter bytes_;
  PeerIds last_;
};

class PeerReader : public BasicFieldReader<PeerReader> {
 public:
  PeerReader(std::string_view bytes, NodeNumber self,
             const std::vector<MessageRef>* shared = nullptr)
      : BasicFieldReader(bytes), self_(self), shared_(shared) {}

  using BasicFieldReader::operator();
  template <typename Tag>
  void operator()(SlotId<Tag>& id) {
    NodeNumber node{};
    std::uint64_t shard = 0;
    auto& last = std::get<SlotId<Tag>>(last_);
    (*this)(node);
    if (node == NodeNumber{}) return void(id = last);
    (*this)(shard);
    (*this)(id.slot);
    (*this)(id.generation);
    id.shard = shard_of(node == self_ ? NodeNumber{} : node, shard % kMaxShards);
    last = id;
  }
  void operator()(MessageRef& message) {
    std::uint64_t form = 0, number = 0;
    (*this)(form);
    (*this)(number);
    if (form == kSharedMessage) {
      message = shared_ && number < shared_->size() ? (*shared_)[number] : MessageRef();
    } else {
      message = StoredMessage::decode(take(number), form != 0);
    }
    if (!message) fail();
  }

 private:
  const NodeNumber self_;
  const std::vector<MessageRef>* const shared_;
  PeerIds last_;
};

}  // namespace coney
