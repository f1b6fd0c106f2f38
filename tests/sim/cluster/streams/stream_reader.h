#pragma once
// Reads a stream by the stream protocol, and enters each message and its offset in the ledger. It
// outlives its subscriptions, and each continues where the last one has ended.
//
// No offset may come twice, except at the front of a subscription's first chunk. A reader may miss
// a message only because of its start, its filter or the stream's limits. Since other readers tell
// what stands in a gap, the audit makes that check.

#include "tests/sim/cluster/streams/stream_client.h"

namespace coney::sim::cluster {

struct Reading {
  streams::Start start{};  // A time is in the past, and an offset at most the end of the stream.
  std::optional<std::string> filter{};
  bool matches_unfiltered = false;
  // The node was restored from a backup, and may have committed messages that the cluster has not.
  bool is_of_backup = false;
};

class StreamReader {
 public:
  StreamReader(World& world, Queue& stream, Reading reading = {});

  bool has_seen(MessageId id) const { return seen_.contains(id); }

  StreamClient::LinkId subscribe(StreamClient& client, std::uint16_t credit);
  // Reads all that is committed now. Returns false if the subscription is lost before that.
  // REQUIRES: the faults have ended.
  bool read_to_end(StreamClient& client, StreamClient::LinkId link);

  // These two serve a member of a group, which subscribes by itself.
  streams::Start begin_subscription();
  void take(const streams::Chunk& chunk);

 private:
  streams::Properties properties() const;
  void take_message(std::uint64_t offset, std::string bytes);
  void skip_to(std::uint64_t offset);
  bool wants_all() const { return !reading_.filter && wanted_since_ < 0s; }

  World& world_;
  Queue& stream_;
  Reading reading_;
  std::uint64_t next_ = 0;
  bool is_first_chunk_ = true;
  Time wanted_since_ = -1s;  // Its start may lie behind the messages that were published earlier.
  Time read_at_{};
  std::set<MessageId> seen_;
};

// The offset behind the last one that any reader has seen.
std::uint64_t known_end(const Queue& stream);

}  // namespace coney::sim::cluster
