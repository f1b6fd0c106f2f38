#pragma once
// Copies audit entries between nodes, so that each node can show all of them while others are down.
// A node sends its progress to a neighbour, and gets entries that it lacks, whoever has recorded
// them, until there are none. This needs no majority. Used by the management's thread.

#include "mgmt-ui/features/audit/audit_log.h"

namespace coney::management {

class AuditCopies {
 public:
  using Send = std::function<void(NodeNumber, const std::string&)>;
  AuditCopies(AuditLog& log, Send send) : log_(log), send_(std::move(send)) {}

  // The node has begun to listen, or its link has ended.
  void link_changed(NodeNumber node, bool is_linked);
  void receive(NodeNumber from, std::string_view message);
  // Tells the other nodes that this one has new entries.
  void announce();
  // Is called once a second.
  void tick();

 private:
  enum class Kind : char { kHasNews = 1, kProgress, kEntries };
  struct Neighbour {
    bool has_news = true;
    bool is_asked = false;
    unsigned idle_ticks = 0;
  };

  void ask_if_due(NodeNumber node);
  void take_entries(NodeNumber from, AuditEntries entries);
  void send(NodeNumber to, Kind kind, const std::string& bytes) {
    send_(to, static_cast<char>(kind) + bytes);
  }

  AuditLog& log_;
  const Send send_;
  std::map<NodeNumber, Neighbour> neighbours_;
};

}  // namespace coney::management
