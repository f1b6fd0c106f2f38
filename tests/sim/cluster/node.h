#pragma once
// A machine that runs the real broker, as a service manager would: a process that ends by itself
// is started again.

#include <algorithm>
#include <boost/json/value.hpp>
#include <string>
#include <vector>

#include "broker/queue/storage/storage_options.h"
#include "tests/sim/cluster/trace.h"

namespace coney::sim::cluster {

// It holds while any fault that has begun has not ended.
class Condition {
 public:
  void begin() {
    ++holders_;
    first_held_ = std::min(first_held_, now());
  }
  void end() {
    --holders_;
    ended_at_ = now();
  }
  int holders() const { return holders_; }
  Time first_held() const { return first_held_; }
  // The last moment at which it held; long ago if it never did.
  Time last_held() const { return holders_ != 0 ? now() : ended_at_; }

 private:
  int holders_ = 0;
  Time first_held_ = os::kNever, ended_at_ = -1h;
};

class Holding {
 public:
  explicit Holding(Condition& condition) : condition_(condition) { condition_.begin(); }
  Holding(const Holding&) = delete;
  Holding& operator=(const Holding&) = delete;
  ~Holding() { condition_.end(); }

 private:
  Condition& condition_;
};

struct CommandResult {
  int code = 0;
  std::string output, errors;

  explicit operator bool() const { return code == 0; }
};

struct HttpAnswer {
  int status = 0;  // 0: the connection has failed
  boost::json::value body{};

  explicit operator bool() const { return status / 100 == 2; }
};

class Node {
 public:
  // `configuration`: the text of its rabbitmq.conf.
  Node(const std::string& host, std::string configuration, StorageOptions storage);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;
  // Leads the broker's log to the trace, and to the node that wrote it.
  static void listen_to_logs();

  const std::string& name() const { return name_; }
  os::Machine& machine() const { return machine_; }
  // Null while the node is down.
  os::Process* process() const { return process_; }
  // It has logged that it serves clients, and has not stopped since.
  bool is_up() const { return process_ && is_up_; }
  Time up_since() const { return is_up() ? up_since_ : os::kNever; }
  Time down_since() const { return process_ ? os::kNever : down_since_; }
  unsigned starts() const { return starts_; }
  // Its log has said that it needs an empty data directory.
  bool was_told_to_erase() const { return was_told_to_erase_; }
  // Its log has said that one of its replicas contradicts the leader.
  bool was_contradicted() const { return was_contradicted_; }
  // Its log has said that messages are lost because a segment file was missing.
  bool has_reported_missing_segment() const { return has_reported_missing_segment_; }
  // Its log has said at a start that a log or segment file is missing or too short.
  bool has_reported_incomplete_file() const { return has_reported_incomplete_file_; }
  // Its log has said that a queue continues without its majority.
  bool has_taken_over() const { return has_taken_over_; }
  // This run's log has said since then that its replica of the queue begins a copy.
  bool has_begun_copy(const std::string& queue, Time since = {}) const;
  // In this run it has reached a node by way of another one.
  bool has_used_detour() const { return has_used_detour_; }
  // The log of this run has asked for a restart.
  bool asks_for_restart() const { return asks_for_restart_; }

  bool expects_proxy_header() const {
    return configuration_.find("proxy_protocol = true") != std::string::npos;
  }

  // It takes effect with the next start.
  void configure(std::string text) { configuration_ = std::move(text); }
  void start();
  void kill();
  void cut_power();
  // Sends SIGTERM, and checks that the process ends.
  void stop();
  // These two replace the disk. REQUIRES: the node is down.
  void install(std::string definitions);
  void wipe();

  // Runs coneyctl on the node's machine, and checks that it ends.
  CommandResult control(std::vector<std::string> words, const std::string& input = "");
  // Asks the HTTP API as the user guest, and checks that it answers. A null body is not sent.
  HttpAnswer request(std::string_view method, const std::string& path,
                     const boost::json::value& body = nullptr) const;
  HttpAnswer get(const std::string& path) const { return request("GET", path); }

  std::string restores;     // The backup that each start is given with --restore; may be empty.
  unsigned shards = 1;      // of the next start
  bool is_claimed = false;  // by a step that stops it or changes its disk
  bool has_lost_data = false;
  bool has_lost_power = false;
  bool has_damaged_files = false;
  Condition stalled;  // Its process or its disk stands still, so it cannot answer in time.
  const Condition* disturbed =
      nullptr;  // That of its cluster. Null for a node outside the cluster.

 private:
  int main();
  void went_down();
  void read_log(std::string_view line);

  const std::string name_;
  std::string configuration_;
  std::vector<std::pair<Time, std::string>> begun_copies_;  // Lines of the log.
  std::string definitions_;                                 // of the file /definitions.json
  const StorageOptions storage_;
  os::Machine& machine_;
  os::Process* process_ = nullptr;
  bool is_up_ = false, is_wanted_ = false, was_told_to_erase_ = false, asks_for_restart_ = false;
  bool was_contradicted_ = false, has_used_detour_ = false, has_reported_missing_segment_ = false;
  bool has_reported_incomplete_file_ = false, has_taken_over_ = false;
  unsigned starts_ = 0;
  Time up_since_{}, down_since_{};
};

// A connected, non-blocking socket of the running thread's process; -1 if that has failed.
int connect_to(const Node& node, std::uint16_t port);

}  // namespace coney::sim::cluster
