#pragma once
// A stream without replicas, whose log answers when the test says so. Its chunks stay in memory.

#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "broker/queue/stream/stream_queue.h"
#include "tests/unit/broker/queue/queue_ports.h"
#include "tests/unit/broker/queue/stream/sample_runs.h"

namespace coney::test {

// The answer to a call, once it has come.
using LateAnswer = std::shared_ptr<std::optional<QueueAnswer>>;

template <typename What>
LateAnswer call_stream(Queue& queue, What what) {
  auto late = std::make_shared<std::optional<QueueAnswer>>();
  const auto then = [late](QueueAnswer answer) { *late = std::move(answer); };
  if (auto answer = queue.call(StreamCall{std::move(what)}, {.then = then}))
    *late = std::move(answer);
  return late;
}

struct LoneStream {
  static constexpr StoredQueueId kStored{7};

  explicit LoneStream(std::optional<std::int64_t> chunk_bytes = {})
      : queue(host, journal, pages, {ShardId{0}, 0, 1}, queue_record("s"),
              std::make_shared<QueueSettings>(
                  QueueSettings{.type = QueueType::kStream, .max_segment_bytes = chunk_bytes}),
              kStored) {}

  PublishOutcome publish(MessageRef message) {
    return queue.publish(std::move(message), {{ShardId{0}, 0, 1}, 1, ++published}, {}, {});
  }
  // Ends the turn, and gives the log's answer to it.
  void write(bool is_durable = true) {
    if (journal.submit()) queue.logged(is_durable);
    for (const auto& then : std::exchange(journal.waiting_for_disk, {})) then(is_durable);
    queue.end_turn();
  }
  // All committed entries.
  std::vector<StreamMessage> entries() {
    const LateAnswer answer = call_stream(queue, ReadEntries{0, {}, UINT32_MAX});
    queue.end_turn();
    return *answer ? (*answer)->stream->entries : std::vector<StreamMessage>();
  }

  FakeHost host;
  FakeJournal journal{true};
  PageCache pages;
  StreamQueue queue;
  PublishSequence published = 0;
};

}  // namespace coney::test
