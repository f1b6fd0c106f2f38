#pragma once
// Compares a node's memory and disk with their limits. When an alarm goes on or off, it tells the
// shards, the other nodes, the event exchange and the logs. Any thread may call it.

#include <cstdint>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>

#include "broker/server/alarms.h"
#include "broker/server/resource_probe.h"
#include "broker/server/resource_status.h"

namespace coney {

class Cluster;
class LiveSettings;
class NodeStorage;
class TopologySink;
struct LiveValues;
struct ServerContext;

class ResourceMonitor {
 public:
  // The parts of a started node that the monitor reads or tells.
  struct Watched {
    std::filesystem::path directory;
    NodeStorage* storage = nullptr;
    TopologySink* events = nullptr;
    Cluster* cluster = nullptr;  // Null if the node is on its own.
  };

  ResourceMonitor(const ServerContext& context, LiveSettings& live, ResourceProbe probe);

  // Makes the first check. The parts must live as long as the next three methods are called.
  void watch(Watched node);
  // See the methods of Server that have these names. REQUIRES: watch() has been called.
  void check_alarms();
  void change_settings(const LiveValues& values);
  void hold_alarm(AlarmedResource resource, bool on);

  // The outcome of the last check.
  ResourceStatus status() const { return status_.read(); }
  // These two take no lock. REQUIRES: no other thread calls a method that makes a check.
  const Alarms& alarms() const { return alarms_; }
  void log_limits() const;

 private:
  void look_at_resources();
  bool check_memory();
  bool check_disk();
  bool check_disk_space(std::optional<std::uint64_t> known, const std::string& directory);
  void announce_alarm(const char* source, AlarmTransition transition);

  const ServerContext& context_;
  LiveSettings& live_;
  const ResourceProbe probe_;
  SharedResourceStatus status_;
  std::mutex mutex_;  // It guards the members below.
  Watched node_;
  Alarms alarms_;
  bool disk_unknown_ = false;  // The free space is unknown, and the log has said so.
};

}  // namespace coney
