#pragma once
// Decides which entries a full audit log deletes. The largest categories lose entries, within a
// category its largest users, and within a user the largest vhosts. Pure.

#include <array>
#include <map>

#include "persistence/history/audit_entry.h"

namespace coney {

// Names the share that an entry counts against, from the category inward.
using AuditShare = std::array<std::string, 3>;
AuditShare audit_share_of(AuditCategory category, const Actor& actor, std::string_view action,
                          const std::string& vhost);

// Call add() for all entries, then plan(), and then take() for all entries, the oldest first.
class AuditShares {
 public:
  void add(const AuditShare& share, std::int64_t bytes);
  std::int64_t bytes() const { return bytes_; }
  // Spreads the deletion of `bytes` over the largest shares, so that these end up equal.
  void plan(std::int64_t bytes);
  // Returns true if the entry is to be deleted.
  bool take(const AuditShare& share, std::int64_t bytes) { return take(share, 0, bytes); }

 private:
  bool take(const AuditShare& share, std::size_t depth, std::int64_t bytes);

  std::int64_t bytes_ = 0, excess_ = 0;
  std::map<std::string, AuditShares> parts_;
};

}  // namespace coney
