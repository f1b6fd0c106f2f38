#include "mgmt-ui/api/audit/audit_inbox.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

namespace coney::management {
namespace {

struct Allowance {
  std::uint64_t burst, per_second;
  std::string_view about;
};
// In the order of AuditCategory. The first two hold a large import.
constexpr std::array<Allowance, kAuditCategories> kAllowances{
    {{500'000, 10'000, "operators' actions"},
     {500'000, 10'000, "lasting objects"},
     {2'000, 50, "temporary objects"},
     {2'000, 50, "refusals"},
     {2'000, 50, "nodes"},
     {20'000, 100, "changes of leader"}}};

}  // namespace

void AuditInbox::push(AuditEvent event) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  ++counts_.at(static_cast<std::size_t>(event.category)).waiting;
  events_.push_back({now / std::chrono::milliseconds(1), std::move(event)});
}

void AuditInbox::record(AuditEvent event) {
  const auto category = static_cast<std::size_t>(event.category);
  const std::lock_guard lock(mutex_);
  Counts& counts = counts_.at(category);
  if (std::max(counts.spent, counts.waiting) >= kAllowances.at(category).burst) {
    ++counts.omitted;
    return;
  }
  ++counts.spent;
  push(std::move(event));
}

void AuditInbox::tick() {
  const std::lock_guard lock(mutex_);
  for (std::size_t category = 0; category != kAuditCategories; ++category) {
    Counts& counts = counts_[category];
    const Allowance& allowance = kAllowances[category];
    counts.spent -= std::min(counts.spent, allowance.per_second);
    if (counts.omitted == 0 || counts.waiting > allowance.burst) continue;
    push({.category = static_cast<AuditCategory>(category),
          .kind = "audit",
          .action = "omitted",
          .reason = fmt::format("{} entries about {} came faster than they are stored",
                                std::exchange(counts.omitted, 0), allowance.about)});
  }
}

bool AuditInbox::is_empty() {
  const std::lock_guard lock(mutex_);
  return events_.empty();
}

std::vector<AuditInbox::Timed> AuditInbox::take(std::size_t most) {
  std::vector<Timed> taken;
  const std::lock_guard lock(mutex_);
  for (; !events_.empty() && taken.size() != most; events_.pop_front()) {
    --counts_.at(static_cast<std::size_t>(events_.front().event.category)).waiting;
    taken.push_back(std::move(events_.front()));
  }
  return taken;
}

}  // namespace coney::management
