#pragma once
// The meters of a node's vhosts, and what nodes tell each other about them. Any thread.

#include <map>
#include <mutex>
#include <string>

#include "broker/model/stats/vhost_meter.h"
#include "persistence/stored_ids.h"

namespace coney {

class VhostMeters {
 public:
  std::shared_ptr<VhostMeter> of(const std::string& vhost);
  // Measures the rates, and forgets unused meters. Call it several times a second.
  void tick(VhostMeter::Time now);

  // What has changed on this node since the last call. It is empty if nothing has.
  std::string take_news();
  void hear(NodeNumber node, std::string_view news, VhostMeter::Time now);
  // The next news is complete.
  void node_linked();
  void node_lost(NodeNumber node);

 private:
  struct Entry {
    std::shared_ptr<VhostMeter> meter = std::make_shared<VhostMeter>();
    std::int64_t told = 0;
    bool was_full = false;
    std::map<NodeNumber, std::int64_t> elsewhere{};

    void set_stored(NodeNumber node, std::int64_t bytes);
  };

  std::mutex mutex_;
  std::map<std::string, Entry> entries_;
  VhostMeter::Time measured_at_{};
  bool tells_all_ = false;
};

}  // namespace coney
