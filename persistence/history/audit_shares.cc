#include "persistence/history/audit_shares.h"

#include <algorithm>
#include <functional>

namespace coney {

// A client can make up the user of a failed login and the vhost of a refusal.
AuditShare audit_share_of(AuditCategory category, const Actor& actor, std::string_view action,
                          const std::string& vhost) {
  const std::string first(1, static_cast<char>(category));
  if (action == "login_failed") return {first, "", actor.address};
  return {first, actor.user, category == AuditCategory::kRefusals ? "" : vhost};
}

void AuditShares::add(const AuditShare& share, std::int64_t bytes) {
  bytes_ += bytes;
  AuditShares* part = this;
  for (const std::string& name : share) {
    part = &part->parts_[name];
    part->bytes_ += bytes;
  }
}

void AuditShares::plan(std::int64_t bytes) {
  excess_ = bytes;
  std::vector<std::int64_t> sizes;
  sizes.reserve(parts_.size());
  for (const auto& [name, part] : parts_) sizes.push_back(part.bytes_);
  std::ranges::sort(sizes, std::greater());
  std::int64_t level = 0, sum = 0, count = 0;
  for (const std::int64_t size : sizes) {
    if (size <= level) break;
    sum += size;
    level = (sum - bytes) / ++count;
  }
  for (auto& [name, part] : parts_) {
    if (part.bytes_ > level) part.plan(part.bytes_ - level);
  }
}

bool AuditShares::take(const AuditShare& share, std::size_t depth, std::int64_t bytes) {
  if (excess_ <= 0) return false;
  if (depth != share.size() && !parts_[share[depth]].take(share, depth + 1, bytes)) return false;
  excess_ -= bytes;
  return true;
}

}  // namespace coney
