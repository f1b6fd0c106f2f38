#pragma once
// Feeds the stored history and the audit log. Every node records the whole cluster as it sees it,
// so the past of a node that is down can be read elsewhere. Used by the management's thread, but
// made before that thread starts and destroyed after it has ended.

#include "mgmt-ui/features/audit/audit_copies.h"
#include "mgmt-ui/features/audit/shared_records.h"
#include "mgmt-ui/features/history/stored_history.h"

namespace coney::management {

class Recorder {
 public:
  // All of these outlive the recorder.
  struct Parts {
    const Config& config;
    const Catalog& catalog;
    Statistics& statistics;
    AuditInbox& inbox;
    Mailbox& mailbox;
    AuditCopies::Send send;  // To the recorder of another node.
  };
  explicit Recorder(Parts parts);
  ~Recorder();
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  // Both are null if they are switched off.
  StoredHistory* stored_history() const { return history_.get(); }
  AuditLog* audit_log() const { return audit_log_.get(); }
  SharedRecords& shared_records() const { return *records_; }

  // Is called once a second, with this node's present state.
  void tick(const NodeSample& node);
  // The node has begun to listen, or its link has ended.
  void link_changed(NodeNumber node, bool is_linked);
  void receive(NodeNumber from, std::string_view message);

 private:
  // The first byte of a message. A node ignores the kinds that it does not know.
  static constexpr char kNodeValues = 1, kAuditCopies = 2, kRecordCopies = 3;

  AuditCopies::Send sender_of(char kind) const;
  void open_audit_log();
  void record_node(std::string_view action, const std::string& name);
  void record_new_leaders();
  void sample_if_due(const history::Values& own);

  const Parts parts_;
  std::unique_ptr<StoredHistory> history_;
  std::unique_ptr<AuditLog> audit_log_;
  std::optional<AuditCopies> copies_;
  std::unique_ptr<SharedRecords> records_;
  std::map<NodeNumber, std::optional<history::Values>> neighbours_;
  history::Time sampled_at_ = 0;
};

}  // namespace coney::management
