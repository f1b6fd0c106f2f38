#include "mgmt-ui/features/audit/audit_copies.h"

namespace coney::management {

void AuditCopies::link_changed(NodeNumber node, bool is_linked) {
  neighbours_.erase(node);
  if (is_linked) neighbours_.try_emplace(node);
  ask_if_due(node);
}

void AuditCopies::announce() {
  for (const auto& [node, neighbour] : neighbours_) send(node, Kind::kHasNews, {});
}

// Asking now and then makes up for a disk that has failed at either end.
void AuditCopies::tick() {
  constexpr unsigned kAskAgain = 15;
  for (auto& [node, neighbour] : neighbours_) {
    if (++neighbour.idle_ticks == kAskAgain) neighbour = {};
    ask_if_due(node);
  }
}

void AuditCopies::ask_if_due(NodeNumber node) {
  const auto found = neighbours_.find(node);
  if (found == neighbours_.end() || !found->second.has_news || found->second.is_asked) return;
  found->second = {.has_news = false, .is_asked = true};
  log_.progress([this, node](const auto& progress) {
    if (progress) send(node, Kind::kProgress, encode_audit(*progress));
  });
}

void AuditCopies::take_entries(NodeNumber from, AuditEntries entries) {
  const bool may_have_more = !entries.empty();
  log_.add_copies(std::move(entries), [this, from, may_have_more](const auto& added) {
    const auto found = neighbours_.find(from);
    if (!added || found == neighbours_.end()) return;
    found->second = {.has_news = found->second.has_news || may_have_more};
    ask_if_due(from);
  });
}

void AuditCopies::receive(NodeNumber from, std::string_view message) {
  if (message.empty() || !neighbours_.contains(from)) return;
  const std::string_view bytes = message.substr(1);
  switch (static_cast<Kind>(message.front())) {
    case Kind::kHasNews:
      neighbours_[from].has_news = true;
      return ask_if_due(from);
    case Kind::kProgress:
      if (auto progress = decode_audit_progress(bytes)) {
        log_.missing_from(std::move(*progress), [this, from](const auto& entries) {
          if (entries) send(from, Kind::kEntries, encode_audit(*entries));
        });
      }
      return;
    case Kind::kEntries:
      if (auto entries = decode_audit_entries(bytes)) take_entries(from, std::move(*entries));
  }
}

}  // namespace coney::management
