#include "persistence/history/audit_entry.h"

#include "persistence/fields.h"

namespace coney {

// Each entry has its length in front, so that a later version can add fields.
std::string encode_audit(const std::vector<AuditEntry>& entries) {
  std::string bytes;
  for (const AuditEntry& entry : entries) {
    std::string one;
    FieldWriter fields(one);
    for (const std::int64_t number : {entry.origin, entry.sequence, entry.time})
      fields(static_cast<std::uint64_t>(number));
    fields(entry.category);
    with_texts(entry, [&fields](const auto&... texts) { (fields(texts), ...); });
    FieldWriter{bytes}(one);
  }
  return bytes;
}

std::string encode_audit(const AuditProgress& progress) {
  std::string bytes;
  FieldWriter fields(bytes);
  for (const auto& [origin, sequence] : progress) {
    fields(static_cast<std::uint64_t>(origin));
    fields(static_cast<std::uint64_t>(sequence));
  }
  return bytes;
}

std::optional<std::vector<AuditEntry>> decode_audit_entries(std::string_view bytes) {
  std::vector<AuditEntry> entries;
  for (encoding::Cursor all(bytes); all.left() != 0;) {
    encoding::Cursor one(all.bytes(all.varint()));
    AuditEntry& entry = entries.emplace_back();
    for (std::int64_t* number : {&entry.origin, &entry.sequence, &entry.time})
      *number = static_cast<std::int64_t>(one.varint());
    entry.category = static_cast<AuditCategory>(one.varint());
    with_texts(entry, [&one](auto&... texts) { ((texts = one.bytes(one.varint())), ...); });
    if (!one.ok()) return std::nullopt;
  }
  return entries;
}

std::optional<AuditProgress> decode_audit_progress(std::string_view bytes) {
  AuditProgress progress;
  encoding::Cursor cursor(bytes);
  while (cursor.left() != 0) {
    const auto origin = static_cast<std::int64_t>(cursor.varint());
    progress[origin] = static_cast<std::int64_t>(cursor.varint());
  }
  if (!cursor.ok()) return std::nullopt;
  return progress;
}

}  // namespace coney
