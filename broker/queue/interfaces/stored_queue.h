#pragma once
// A queue as its shard's storage sees it: the queue receives the disk's answers, and moves its data
// out of files that are to be deleted. Used on the queue's shard.

#include <functional>
#include <memory>

#include "broker/queue/interfaces/disk_tenant.h"
#include "broker/queue/interfaces/queue_journal.h"

namespace coney {

class StoredQueue {
 public:
  virtual ~StoredQueue() = default;

  // Calls `visit` for each part of the queue that has something on disk.
  virtual void visit_tenants(const std::function<void(DiskTenant&)>& visit) = 0;
  // The answer to QueueJournal::joins_transaction().
  virtual void transaction_ended(TxId id) = 0;
  // The answer to QueueJournal::tell_when().
  virtual void logged(bool durable) = 0;
  // The answers to QueueJournal::write() and read().
  virtual void chunk_written(QueueLevel level, ChunkNumber number,
                             StorageResult<ChunkRef> place) = 0;
  virtual void chunk_read(QueueLevel level, ChunkNumber number,
                          StorageResult<std::shared_ptr<const Chunk>> chunk) = 0;
  // The disk has failed, and may work again.
  virtual void retry_disk() = 0;
};

}  // namespace coney
