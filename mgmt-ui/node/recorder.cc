#include "mgmt-ui/node/recorder.h"

#include "persistence/directory/data_directory.h"

namespace coney::management {

namespace {

// The files must not be what raises the disk alarm. Free space that is not measured is 0.
bool is_disk_tight(const history::Values& node) {
  constexpr std::uint64_t kReserve = 250'000'000;
  return node[history::kDiskFree] != 0 &&
         node[history::kDiskFree] < node[history::kDiskLimit] + kReserve;
}

}  // namespace

Recorder::Recorder(Parts parts) : parts_(std::move(parts)) {
  const Config& config = parts_.config;
  if (config.management.history_size != 0) {
    history_ = std::make_unique<StoredHistory>(DataDirectoryPaths(config.data_dir).history_path(),
                                               config.management.history_size, parts_.mailbox);
  }
  if (config.management.audit_size != 0) open_audit_log();
  records_ = std::make_unique<SharedRecords>(config, parts_.mailbox, sender_of(kRecordCopies),
                                             audit_log_.get(), [this] { copies_->announce(); });
}

AuditCopies::Send Recorder::sender_of(char kind) const {
  return [this, kind](NodeNumber to, const std::string& bytes) { parts_.send(to, kind + bytes); };
}

void Recorder::open_audit_log() {
  const Config& config = parts_.config;
  const AuditLog::File file{DataDirectoryPaths(config.data_dir).audit_path(),
                            config.management.audit_size, config.management.audit_retention,
                            "audit log"};
  audit_log_ = std::make_unique<AuditLog>(config, file, parts_.inbox, parts_.mailbox,
                                          [this](const AuditEntries&) { copies_->announce(); });
  copies_.emplace(*audit_log_, sender_of(kAuditCopies));
  record_node("started", config.node_name);
}

Recorder::~Recorder() {
  record_node("stopped", parts_.config.node_name);
}

void Recorder::record_node(std::string_view action, const std::string& name) {
  if (audit_log_ && !name.empty())
    parts_.inbox.record(
        {.category = AuditCategory::kNodes, .kind = "node", .action = action, .name = name});
}

// All nodes see a new leader, and the leader records it.
void Recorder::record_new_leaders() {
  for (const auto& [record, node] : parts_.statistics.tables().take_new_leaders()) {
    if (!audit_log_ || parts_.catalog.node_name(node) != parts_.config.node_name) continue;
    parts_.inbox.record({.category = AuditCategory::kLeaders,
                         .kind = "queue",
                         .action = "leader_elected",
                         .vhost = record->vhost,
                         .name = record->name});
  }
}

void Recorder::tick(const NodeSample& node) {
  const history::Values own = node_values(node);
  if (!parts_.statistics.tables().restoring() && sampled_at_ != 0) {
    for (const auto& [number, values] : neighbours_)
      parts_.send(number, kNodeValues + history::encode(own, 0));
  }
  sample_if_due(own);
  record_new_leaders();
  records_->tick(is_disk_tight(own));
  if (!audit_log_) return;
  audit_log_->tick(is_disk_tight(own));
  copies_->tick();
}

// A pause of the process or a step of the clock leaves a gap.
void Recorder::sample_if_due(const history::Values& own) {
  Statistics& statistics = parts_.statistics;
  const auto now = static_cast<history::Time>(statistics.date_of(statistics.now()) / 1000);
  const history::Time interval = sampling_interval(parts_.catalog);
  if (now / interval == sampled_at_ / interval) return;
  const history::Period period{std::exchange(sampled_at_, now), now};
  QueueFlows flows = statistics.tables().take_flows();
  if (!history_ || period.length() <= 0 || period.length() > 2 * interval) return;
  NodeValues nodes{{parts_.config.node_name, own}};
  for (const auto& [number, values] : neighbours_) {
    if (values) nodes.emplace(parts_.catalog.node_name(number), *values);
  }
  history_->add(sample_cluster(parts_.catalog, statistics, std::move(flows), nodes, period),
                is_disk_tight(own));
}

void Recorder::link_changed(NodeNumber node, bool is_linked) {
  if (is_linked) {
    neighbours_[node] = std::nullopt;
  } else if (neighbours_.erase(node) != 0) {
    record_node("unreachable", std::string(parts_.catalog.node_name(node)));
  }
  records_->copies().link_changed(node, is_linked);
  if (copies_) copies_->link_changed(node, is_linked);
}

void Recorder::receive(NodeNumber from, std::string_view message) {
  if (message.starts_with(kAuditCopies) && copies_) copies_->receive(from, message.substr(1));
  if (message.starts_with(kRecordCopies)) records_->copies().receive(from, message.substr(1));
  if (message.starts_with(kNodeValues) && neighbours_.contains(from))
    neighbours_[from] = history::decode(message.substr(1), 0);
}

}  // namespace coney::management
