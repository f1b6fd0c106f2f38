#include "mgmt-ui/features/audit/audit_inbox.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "mgmt-ui/base/work/shared_limit.h"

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
  const std::uint64_t burst = kAllowances.at(category).burst;
  const AuditShare share = audit_share_of(event.category, *event.actor, event.action, event.vhost);
  const std::lock_guard lock(mutex_);
  Counts& counts = counts_.at(category);
  const auto known = counts.spent_by.find(share);
  const std::uint64_t own = known == counts.spent_by.end() ? 1 : known->second + 1;
  if (!fits_shared_limit(burst, std::max(counts.spent, counts.waiting) + 1, own)) {
    ++counts.omitted;
    return;
  }
  ++counts.spent;
  counts.spent_by[share] = std::min(own, burst / kSharesOfReserve);
  push(std::move(event));
}

void AuditInbox::tick() {
  const std::lock_guard lock(mutex_);
  for (std::size_t category = 0; category != kAuditCategories; ++category) {
    Counts& counts = counts_[category];
    const Allowance& allowance = kAllowances[category];
    counts.spent -= std::min(counts.spent, allowance.per_second);
    for (auto& [share, spent] : counts.spent_by)
      spent -= std::min(spent, allowance.per_second / kSharesOfReserve);
    std::erase_if(counts.spent_by, [](const auto& each) { return each.second == 0; });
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
