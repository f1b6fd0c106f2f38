#pragma once
// What the API and the findings know about nodes. Times are milliseconds since 1970.
// The field names are part of the API and of the traffic between nodes.

#include "broker/queue/storage/storage_space.h"
#include "mgmt-ui/base/body/field_list.h"
#include "mgmt-ui/views/stats/node_stats.h"

namespace coney::management {

// Memory and disk space are in bytes.
struct NodeUsageView {
  std::uint64_t fd_used = 0, fd_total = 0;
  std::uint64_t mem_used = 0, mem_limit = 0;
  std::uint64_t disk_free = 0, disk_free_limit = 0;
  bool mem_alarm = false, disk_free_alarm = false;
  std::optional<std::int64_t> system_time{};

  static void fields(auto& self, const auto& field) {
    field(NodeStats::kNames[NodeStats::kFdUsed], self.fd_used);
    field("fd_total", self.fd_total);
    field(NodeStats::kNames[NodeStats::kMemUsed], self.mem_used);
    field("mem_limit", self.mem_limit);
    field(NodeStats::kNames[NodeStats::kDiskFree], self.disk_free);
    field("disk_free_limit", self.disk_free_limit);
    field("mem_alarm", self.mem_alarm);
    field("disk_free_alarm", self.disk_free_alarm);
    field("system_time", self.system_time);
  }
};

struct NodeProcessView {
  std::string name{};
  bool running = true;
  std::optional<std::string> os_pid{};  // Missing if the node has not answered.

  static void fields(auto& self, const auto& field) {
    field("name", self.name);
    field("running", self.running);
    field("os_pid", self.os_pid);
  }
};

// Part of a row of /api/nodes. The usage is zero if the node has not answered or has no statistics.
struct NodeView {
  NodeProcessView process{};
  NodeUsageView usage{};

  static void fields(auto& self, const auto& field) {
    NodeProcessView::fields(self.process, field);
    NodeUsageView::fields(self.usage, field);
  }
};

// Part of a listener in /api/overview.
struct ListenerView {
  static constexpr std::string_view kList = "listeners";

  std::string node{}, protocol{}, ip_address{};
  int port = 0;
  std::optional<std::int64_t> certificate_expires_at{};

  static void fields(auto& self, const auto& field) {
    field("node", self.node);
    field("protocol", self.protocol);
    field("ip_address", self.ip_address);
    field("port", self.port);
    field("certificate_expires_at", self.certificate_expires_at);
  }
};

// A row of /api/coney/alarms.
struct AlarmView {
  static constexpr const char *kMemory = "memory", *kDisk = "disk";

  std::string resource{}, node{};
  std::uint64_t amount = 0, limit = 0;  // Bytes of used memory, or of free disk space.

  bool is_disk() const { return resource == kDisk; }
  static void fields(auto& self, const auto& field) {
    field("name", self.resource);
    field("node", self.node);
    field(self.is_disk() ? "free" : "used", self.amount);
    field("limit", self.limit);
  }
};

struct LogStatusView : LogStatus {
  static void fields(auto& self, const auto& field) {
    field("files", self.files);
    field("bytes", self.bytes);
    field("pending_bytes", self.pending_bytes);
    field("written_bytes", self.written_bytes);
    field("syncs", self.syncs);
    field("failing", self.failing);
    field("error", self.error);
    field("waits_for_shards", self.waiting_for);
    field("held_by_transaction", self.held_by_transaction);
  }
};

struct DamageView : DamageCounts {
  static void fields(auto& self, const auto& field) {
    field("log_blocks", self.log_blocks);
    field("log_records", self.log_records);
    field("chunks", self.chunks);
    field("chunk_bytes", self.chunk_bytes);
    field("messages", self.messages);
    field("incomplete_files", self.incomplete_files);
  }
};

// A row of /api/coney/storage/health.
struct StorageHealthView {
  std::string node{};
  LogStatusView log{};
  DamageView damage{};
  std::vector<std::string> rabbitmq_data{};

  static void fields(auto& self, const auto& field) {
    field("node", self.node);
    field("log", self.log);
    field("damage", self.damage);
    field("rabbitmq_data", self.rabbitmq_data);
  }
};

// A row of /api/coney/login/backends.
struct LoginBackendView {
  std::string name{}, node{};
  std::uint64_t allowed = 0, denied = 0, failed = 0, cache_hits = 0, waiting = 0;
  double average_ms = 0;
  std::optional<std::int64_t> failing_since{}, failed_at{};
  std::optional<std::string> last_error{};

  static void fields(auto& self, const auto& field) {
    field("name", self.name);
    field("node", self.node);
    field("allowed", self.allowed);
    field("denied", self.denied);
    field("failed", self.failed);
    field("cache_hits", self.cache_hits);
    field("waiting", self.waiting);
    field("average_ms", self.average_ms);
    field("failing_since", self.failing_since);
    field("last_error", self.last_error);
    field("failed_at", self.failed_at);
  }
};

}  // namespace coney::management
