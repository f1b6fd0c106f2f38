#pragma once
// Something for the audit log, as the thread that has done it reports it. The audit log's own
// thread builds the details, removes secrets and shortens long texts.

#include <boost/json/fwd.hpp>
#include <functional>
#include <memory>

#include "persistence/definitions/records.h"
#include "persistence/history/audit_entry.h"

namespace coney {

using ActorPtr = std::shared_ptr<const Actor>;
// The actor of what no user has asked for.
const ActorPtr& broker_actor();

struct AuditEvent {
  ActorPtr actor = broker_actor();
  AuditCategory category{};
  std::string_view kind, action;  // Both are literals.
  std::string vhost{}, name{}, related{}, reason{};
  std::optional<std::uint64_t> messages{};
  bool is_confirmed = true;  // Otherwise the operation has failed, but may still take effect.
  // Adds fields such as "before" and "after". It may run on any thread.
  std::function<void(boost::json::object&)> add_details{};
};

// Applications make such objects by the thousand.
bool is_temporary(const QueueRecord& queue);
inline bool is_temporary(const ExchangeRecord& exchange) {
  return !exchange.durable || exchange.auto_delete;
}
AuditCategory category_of(const Actor& actor, bool is_about_temporary_object);

class AuditReceiver {
 public:
  virtual ~AuditReceiver() = default;
  // Any thread may call this. It does not wait for the disk.
  virtual void record(AuditEvent event) = 0;
};

}  // namespace coney
