#include "broker/queue/local/absent_targets.h"

#include <chrono>
#include <utility>

#include "broker/base/log/log.h"

namespace coney {

// A source that ends with its client does not wait. Its time could run out before its other targets
// have got their letters.
bool AbsentTargets::must_wait(QueueHost& host, const QueueRecord& source) {
  if (!host.catalog().has_missed_owed_queue()) return false;
  const bool is_patient = !source.exclusive && !source.auto_delete;
  const std::uint64_t now = host.uptime();
  bool waits = false;
  for (const CatalogQueue* target : host.catalog().last_missed()) {
    Absence& absence = by_name_.try_emplace(target->record->name, Absence{now}).first->second;
    if (is_patient &&
        std::chrono::milliseconds(now - absence.since) < host.config().cluster.net_ticktime) {
      waits = true;
    } else if (!std::exchange(absence.is_given_up, true)) {
      log::warning(log::Category::kDefault,
                   "queue '{}' in vhost '{}' drops its dead letters for queue '{}', whose node is "
                   "unreachable",
                   source.name, source.vhost, target->record->name);
    }
  }
  return waits;
}

void AbsentTargets::update(const Vhost* vhost) {
  std::erase_if(by_name_, [vhost](const auto& each) {
    const CatalogQueue* target = vhost ? vhost->find_queue(each.first) : nullptr;
    return !target || target->id.valid();
  });
}

}  // namespace coney
