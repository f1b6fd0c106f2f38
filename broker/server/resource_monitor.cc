#include "broker/server/resource_monitor.h"

#include <utility>

#include "broker/base/log/log.h"
#include "broker/client/connection_limits.h"
#include "broker/cluster/cluster.h"
#include "broker/config/live_settings.h"
#include "broker/queue/storage/node_storage.h"
#include "broker/server/disk_monitor.h"
#include "broker/server/memory_monitor.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/topology/topology.h"
#include "persistence/free_memory.h"

namespace coney {
namespace {

Alarms make_alarms(const LiveValues& values, std::optional<std::uint64_t> total_memory) {
  const std::uint64_t memory = total_memory ? *total_memory : available_memory();
  return {MemoryAlarm(memory_limit(values.memory_high_watermark, memory)),
          DiskAlarm(disk_limit(values.disk_free_limit, memory))};
}

double mebibytes(std::uint64_t bytes) {
  constexpr double kMiB = 1 << 20;
  return static_cast<double>(bytes) / kMiB;
}

std::string_view by_hand(const ResourceAlarm& alarm) {
  return alarm.held() ? ", raised manually" : "";
}

}  // namespace

ResourceProbe system_resources() {
  return {resident_memory, free_disk_space};
}

ResourceMonitor::ResourceMonitor(const ServerContext& context, LiveSettings& live,
                                 ResourceProbe probe)
    : context_(context),
      live_(live),
      probe_(std::move(probe)),
      alarms_(make_alarms(LiveValues(context.config), context.config.total_memory)) {}

void ResourceMonitor::log_limits() const {
  log::info(log::Category::kDefault,
            "publishers are blocked when memory use exceeds {:.0f} MiB or free disk space falls "
            "below {:.0f} MiB",
            mebibytes(alarms_.memory.limit()), mebibytes(alarms_.disk.limit()));
}

void ResourceMonitor::watch(Watched node) {
  std::lock_guard lock(mutex_);
  node_ = std::move(node);
  look_at_resources();
}

void ResourceMonitor::check_alarms() {
  std::lock_guard lock(mutex_);
  look_at_resources();
}

void ResourceMonitor::change_settings(const LiveValues& values) {
  std::lock_guard lock(mutex_);
  live_.write(values);
  const Alarms limits = make_alarms(values, context_.config.total_memory);
  alarms_.memory.set_limit(limits.memory.limit());
  alarms_.disk.set_limit(limits.disk.limit());
  look_at_resources();
}

void ResourceMonitor::hold_alarm(AlarmedResource resource, bool on) {
  std::lock_guard lock(mutex_);
  alarms_.of(resource).hold(on);
  look_at_resources();
}

void ResourceMonitor::look_at_resources() {
  const bool memory = check_memory();
  const bool disk = check_disk();
  if (!memory && !disk) return;
  const std::string reason(alarms_.reason());
  for (Shard* shard : context_.shards) shard->deliver_mail(AlarmMail{.reason = reason});
  if (node_.cluster) node_.cluster->tell_alarm(reason);
}

void ResourceMonitor::announce_alarm(const char* source, AlarmTransition transition) {
  if (transition == AlarmTransition::kNone) return;
  context_.audit({.category = AuditCategory::kNodes,
                  .kind = "alarm",
                  .action = transition == AlarmTransition::kRaised ? "raised" : "cleared",
                  .name = source,
                  .related = context_.node_name});
  node_.events->announce({{transition == AlarmTransition::kRaised ? "alarm.set" : "alarm.cleared",
                           with_fields({{"source", source}, {"node", context_.node_name}})}});
}

// True when the alarm has gone on or off.
bool ResourceMonitor::check_memory() {
  const std::uint64_t used = probe_.used_memory();
  node_.storage->memory_used(used, alarms_.memory.limit());
  context_.limits->unfinished_frames().set_memory_limit(alarms_.memory.limit());
  context_.limits->open_transactions().set_memory_limit(alarms_.memory.limit());
  context_.limits->spare_memory().measured(used, alarms_.memory.limit());
  const AlarmTransition transition = alarms_.memory.update(used);
  // This thread has read the log at the start, and the shards may have freed those messages.
  const MemoryBudget& budget = node_.storage->budget();
  if (alarms_.memory.raised() || budget.has_evicted_lately()) release_free_memory();
  announce_alarm("memory", transition);
  status_.set_memory(used, alarms_.memory);
  status_.set_caches(budget);
  const double limit = mebibytes(alarms_.memory.limit());
  if (transition == AlarmTransition::kRaised) {
    log::warning(log::Category::kDefault,
                 "memory alarm{}: {:.0f} MiB in use, the limit is {:.0f} MiB; connections that "
                 "publish are blocked",
                 by_hand(alarms_.memory), mebibytes(used), limit);
  } else if (transition == AlarmTransition::kCleared) {
    log::notice(log::Category::kDefault,
                "memory alarm cleared: {:.0f} MiB in use, the limit is {:.0f} MiB", mebibytes(used),
                limit);
  }
  return transition != AlarmTransition::kNone;
}

bool ResourceMonitor::check_disk() {
  node_.storage->look_after_disk(alarms_.disk.limit());
  const std::filesystem::path& directory = node_.directory;
  const std::optional<std::uint64_t> free = probe_.free_disk_space(directory);
  if (!std::exchange(disk_unknown_, !free) && !free) {
    log::warning(log::Category::kStorage,
                 "cannot determine the free disk space of {}; the disk alarm does not work",
                 directory.string());
  }
  return check_disk_space(free, directory.string());
}

bool ResourceMonitor::check_disk_space(std::optional<std::uint64_t> known,
                                       const std::string& directory) {
  const AlarmTransition transition =
      known ? alarms_.disk.update(*known, node_.storage->is_disk_full()) : alarms_.disk.update();
  const std::uint64_t free = known.value_or(status_.read().disk_free);
  announce_alarm("disk", transition);
  status_.set_disk(free, alarms_.disk);
  const double limit = mebibytes(alarms_.disk.limit());
  if (transition == AlarmTransition::kRaised) {
    log::warning(log::Category::kStorage,
                 "disk alarm{}: {:.0f} MiB are free in {}, the limit is {:.0f} MiB; connections "
                 "that publish are blocked",
                 by_hand(alarms_.disk), mebibytes(free), directory, limit);
  } else if (transition == AlarmTransition::kCleared) {
    log::notice(log::Category::kStorage,
                "disk alarm cleared: {:.0f} MiB are free, the limit is {:.0f} MiB", mebibytes(free),
                limit);
  }
  return transition != AlarmTransition::kNone;
}

}  // namespace coney
