#pragma once
// The services that a shard's storage needs from its shard. Used on the shard's thread, except for
// mail().

#include <functional>

#include "broker/base/ids.h"
#include "broker/queue/interfaces/queue_client.h"
#include "broker/queue/storage/storage_mail.h"
#include "persistence/log/log_batch.h"

namespace coney {

class StoredQueue;

class StorageHost {
 public:
  virtual ~StorageHost() = default;

  // Any thread. The mail is passed to ShardStorage::handle() in a later turn, except that recovered
  // lanes go to their queue.
  virtual void mail(StorageMail mail) = 0;

  virtual StoredQueue* find_stored(QueueId id) = 0;  // Null if the queue is gone.
  virtual void visit_queues(const std::function<void(StoredQueue&)>& visit) = 0;
  // Whether any queue still waits for its recovered messages.
  virtual bool restoring() const = 0;
  // Sends the confirm to the publisher, on any shard or node.
  virtual void confirm(const ConfirmMail& confirm) = 0;
  // Has ShardStorage::transaction_ended() called on `shard`.
  virtual void end_transaction(ShardId shard, TxId id) = 0;
  // The disk has made progress, which connections may have waited for.
  virtual void storage_news() = 0;
};

}  // namespace coney
