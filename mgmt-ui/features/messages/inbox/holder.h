#pragma once
// A queue that may hold failed messages, and its vhost as the directory knows it at each moment. It
// may outlive the request, the queue and the vhost. Used by the management's thread.

#include "mgmt-ui/features/messages/inbox/failure.h"

namespace coney::management::inbox {

class Holder final : private Surroundings {
 public:
  Holder(const Call& call, const CatalogQueue& queue);

  const QueueRecord& record() const { return *record_; }
  const Vhost* vhost() const { return directory_.find_vhost(record_->vhost); }
  std::optional<Failure> failure(const Message& message);
  // Identifies a message by its queue, its place and its content, on all nodes.
  std::uint64_t fingerprint(const BrowsedMessage& browsed) const;

 private:
  const QueueSettings* settings_of(std::string_view queue) const override;
  bool has_consumers(std::string_view queue) const override;
  std::vector<std::string> route(std::string_view exchange, std::string_view key,
                                 const Message& message) override;
  const std::string& name_of(QueueId id);

  const Directory& directory_;
  Services& services_;
  std::shared_ptr<const QueueRecord> record_;
  StoredQueueId stored_id_;
  std::map<QueueId, std::string> names_;
};

}  // namespace coney::management::inbox
