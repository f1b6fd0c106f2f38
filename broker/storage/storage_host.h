#pragma once
// What a shard's storage asks of its shard. Used on the shard's thread but for mail().

#include <functional>

#include "broker/ids.h"
#include "broker/queue/interfaces/queue_client.h"
#include "broker/storage/storage_mail.h"
#include "persistence/log/log_batch.h"

namespace coney {

class StoredQueue;

class StorageHost {
 public:
  virtual ~StorageHost() = default;

  // Any thread. ShardStorage::handle() is called with it in a later turn; the lanes of a restart go
  // to their queue.
  virtual void mail(StorageMail mail) = 0;

  virtual StoredQueue* find_stored(QueueId id) = 0;  // null: it is gone
  virtual void visit_queues(const std::function<void(StoredQueue&)>& visit) = 0;
  // Some queue waits for what a restart brings.
  virtual bool restoring() const = 0;
  // To the publisher, wherever it is.
  virtual void confirm(const ConfirmMail& confirm) = 0;
  // ShardStorage::transaction_ended() is called there.
  virtual void end_transaction(ShardId shard, TxId id) = 0;
  // The disk has done something: connections may have waited for it.
  virtual void storage_news() = 0;
};

}  // namespace coney
