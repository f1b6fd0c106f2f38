#pragma once
// Unpacks the runs of one stream for consumers of other protocols, and for browsing. Readers at the
// same place share the result through the shard's cache. A copy may outlive its stream, but not its
// shard. Used on the stream's shard.

#include <cstdint>
#include <memory>

#include "broker/queue/interfaces/queue_host.h"
#include "broker/queue/stream/page_cache.h"
#include "persistence/definitions/records.h"

namespace coney {

class RunPages {
 public:
  RunPages(QueueHost& host, PageCache& pages, QueueId id, std::shared_ptr<const QueueRecord> record)
      : host_(host), pages_(pages), id_(id), record_(std::move(record)) {}

  // The messages of the run at their offsets. Unpacking counts against QueueHost::may_scan(),
  // because a small run can hold very much.
  StreamPagePtr unpack(const StreamMessage& run) const;
  // A copy that caches nothing once its stream may have been replaced.
  RunPages for_later() const {
    RunPages copy = *this;
    copy.caches_until_ = pages_.times_forgotten();
    return copy;
  }
  // See unpacked_size_of().
  std::uint64_t unpacked_size(const Message& run) const;

 private:
  QueueHost& host_;
  PageCache& pages_;
  QueueId id_;
  std::uint64_t caches_until_ = UINT64_MAX;
  std::shared_ptr<const QueueRecord> record_;
};

}  // namespace coney
