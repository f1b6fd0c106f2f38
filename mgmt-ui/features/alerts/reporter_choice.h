#pragma once
// Chooses the node that reports the findings for all nodes that it can reach: the one that started
// first, because it has seen the most. This needs no majority, so the last node alive still sends
// alerts. Releases without alerts take no part. Used by the management's thread.

#include <map>

#include "mgmt-ui/views/services/services.h"

namespace coney::management::alerts {

// A GET below /api/coney that a node makes in its own name.
NodeRequest own_request(const std::vector<std::string>& path, Query query = {});

class ReporterChoice {
 public:
  ReporterChoice(Services& services, const Catalog& catalog)
      : services_(services), catalog_(catalog), started_at_(services.wall_milliseconds()) {}

  // Is called once a second.
  void tick();

  // The other nodes ask for this. It never changes, so they agree even if a clock is wrong.
  std::int64_t started_at() const { return started_at_; }
  // Returns nullopt if this node is the reporter.
  std::optional<NodeNumber> other_reporter() const;
  bool has_majority() const;
  // Rises whenever a node begins to take part.
  std::uint64_t arrivals() const { return arrivals_; }

 private:
  struct Peer {
    std::optional<std::int64_t> started_at;
    std::uint64_t ask_at = 0, heard_at = 0;  // In ticks.
  };
  void ask(NodeNumber node);

  Services& services_;
  const Catalog& catalog_;
  const std::int64_t started_at_;
  std::map<NodeNumber, Peer> peers_;  // The other nodes that are connected.
  std::uint64_t ticks_ = 0, arrivals_ = 0;
};

}  // namespace coney::management::alerts
