#pragma once
// Publishes to a stream by the stream protocol, and enters each message and its confirm in the
// ledger. It outlives its connections, and sends unconfirmed entries again with the same ids. A
// *forgetful* one gives them up, and numbers new messages from the id that the stream has.

#include "tests/sim/cluster/streams/tracked_name.h"

namespace coney::sim::cluster {

class StreamPublisher {
 public:
  // Draws whether it has a name, and whether it uses filter values or batches. `dice` outlives it.
  StreamPublisher(World& world, Dice& dice, Queue& stream);
  StreamPublisher(const StreamPublisher&) = delete;
  StreamPublisher& operator=(const StreamPublisher&) = delete;

  std::size_t unconfirmed() const { return unconfirmed_.size(); }

  // Declares the publisher, and repeats what is unconfirmed. The other methods use this client.
  void begin(StreamClient& client);
  // After a refusal or a MetadataUpdate, the publisher has to end and to begin again.
  bool can_go_on() const { return !was_refused_ && client_->has_link(link_); }
  void end() { client_->end_link(link_); }

  // Sends so many new entries in one frame.
  void publish(std::size_t entries);
  // Waits until at most so many entries are unconfirmed, or until it cannot go on. A forgetful
  // publisher loses its patience during a fault, and throws Closed.
  void await_confirms(std::size_t most);

 private:
  enum class Form : std::uint8_t { kPlain, kFiltered, kBatches, kCompressedBatches };
  struct Entry {
    streams::Published sent;
    std::vector<MessageId> messages{};
  };

  MessageId add_message(Entry& entry);
  Entry make_entry();
  void repeat_entries();
  void take(const streams::Frame& frame);
  void confirm(std::uint64_t id);

  World& world_;
  Dice& dice_;
  Queue& stream_;
  const Form form_;
  const std::size_t largest_;
  const std::size_t number_;
  TrackedName* const name_;  // Null without a name.
  const bool is_forgetful_ = name_ && dice_.one_in(2);
  StreamClient* client_ = nullptr;
  StreamClient::LinkId link_ = 0;
  Time began_{};
  bool was_refused_ = false;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Entry> unconfirmed_;
  std::optional<streams::Published> last_confirmed_;
  std::set<std::uint64_t> unanswered_;  // Of the present link.
};

}  // namespace coney::sim::cluster
