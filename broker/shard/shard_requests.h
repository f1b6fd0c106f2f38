#pragma once
// Publishes to a shard's queues that come from no connection: those of QueueHost::publish_to(), and
// dead letters. This class stands in for the publisher, and turns the queue's confirms into one
// answer for each request. Used on the shard's thread.

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "broker/shard/mail.h"

namespace coney {

class Shard;

class ShardRequests {
 public:
  explicit ShardRequests(Shard& shard) : shard_(shard) {}

  // The mail waits if its queue cannot take it yet.
  void handle_request(PublishRequestMail& mail);
  void handle_letter(DeadLetterMail& mail);
  // The confirm may cover the messages of several consecutive requests.
  // REQUIRES: it names no connection.
  void confirm(const ConfirmMail& confirm);

  // Answers that would let more dead letters come are held back while the disk cannot keep up.
  bool waits_for_storage() const { return !answers_for_storage_.empty(); }
  void on_storage_ready();

 private:
  // A request of which some messages are not confirmed yet.
  struct OpenRequest {
    QueueId queue;
    std::vector<bool> is_stored;  // For each message that the queue was given.
    std::uint32_t open = 0;
    std::function<void(PublishAnswer)> then;
    bool has_met_deletion = false;
  };

  void answer(const OpenRequest& request);

  Shard& shard_;
  std::map<PublishSequence, OpenRequest> requests_;  // By the sequence of the first message.
  PublishSequence last_sequence_ = 0;
  std::vector<DeadLetterArrivedMail> answers_for_storage_;
};

}  // namespace coney
