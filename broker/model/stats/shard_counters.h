#pragma once
// What happened on a shard, for metrics: plain numbers that the shard alone writes.

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/model/stats/client_protocol.h"
#include "broker/model/stats/latency_histogram.h"

namespace coney {

struct ShardCounters {
  // Bytes of a message's body, of those published here: up to each of the limits, and above.
  static constexpr std::array<std::uint32_t, 8> kSizeLimits{
      100, 1'000, 10'000, 100'000, 1'000'000, 10'000'000, 50'000'000, 100'000'000};
  // In the order of DeathReason.
  static constexpr std::size_t kDeathReasons = 4;
  // RabbitMQ counts the codes from "stream does not exist" to "publisher does not exist".
  static constexpr std::uint16_t kFirstStreamError = 2;
  static constexpr std::size_t kStreamErrors = 17;

  struct Sizes {
    std::array<std::uint64_t, kSizeLimits.size() + 1> counts{};
    std::uint64_t bytes = 0;

    void add(std::size_t size, std::uint64_t count) {
      counts[size_class(size)] += count;
      bytes += size * count;
    }
  };

  std::uint64_t consumer_timeout_warnings = 0;  // consumers that have kept a delivery for long
  std::uint64_t consumer_timeouts = 0;          // consumers cancelled and channels closed for it

  std::uint64_t connections_moved = 0;  // to another shard
  std::array<std::uint64_t, kSizeLimits.size() + 1> message_sizes{};
  std::uint64_t message_bytes = 0;
  // Samples: from a publish to its first delivery, and to its confirm.
  LatencyHistogram time_in_queue, confirm_latency;
  // Sent to a dead letter exchange; of classic queues, of quorum queues.
  std::array<std::array<std::uint64_t, kDeathReasons>, 2> dead_lettered{};
  // Parts of message_sizes, by index_of_own_sizes(). It is empty before such a version is used.
  std::vector<Sizes> version_sizes;
  Sizes amqp10_sizes;  // AMQP 1.0's part of message_sizes.
  // By the stream protocol's response code, from kFirstStreamError on.
  std::array<std::uint64_t, kStreamErrors> stream_errors{};

  static std::size_t size_class(std::size_t size) {
    std::size_t limit = 0;
    while (limit != kSizeLimits.size() && size > kSizeLimits[limit]) ++limit;
    return limit;
  }
  void count_messages(std::size_t size, std::uint64_t count) {
    message_sizes[size_class(size)] += count;
    message_bytes += size * count;
  }
  // A stream client has been sent this response code. Codes that RabbitMQ does not count, such as
  // that of success, are ignored.
  void count_stream_response(std::uint16_t code, std::uint64_t count = 1) {
    const std::size_t index = std::size_t{code} - kFirstStreamError;
    if (index < kStreamErrors) stream_errors[index] += count;
  }
  // For callers that may serve other protocols than AMQP 0-9-1. As in RabbitMQ, the sizes of stream
  // clients' messages are not counted.
  void count_messages(ClientProtocol protocol, std::size_t size, std::uint64_t count) {
    if (protocol == ClientProtocol::kStream) return;
    count_messages(size, count);
    if (protocol == ClientProtocol::kAmqp10) return amqp10_sizes.add(size, count);
    const std::optional<std::size_t> index = index_of_own_sizes(protocol);
    if (!index) return;
    if (version_sizes.empty()) version_sizes.resize(kVersionsWithOwnSizes);
    version_sizes[*index].add(size, count);
  }
};

}  // namespace coney
