#include "persistence/backup/export_parts.h"

#include "persistence/fields.h"
#include "persistence/segments/chunk.h"

namespace coney {

template <typename Given, typename Part>
concept ExportPartOf = std::is_same_v<std::remove_const_t<Given>, Part>;

void visit_parts(auto& fields, ExportPartOf<ExportedDefinitions> auto& part) {
  fields(part.database);
}
void visit_parts(auto& fields, ExportPartOf<ExportedAnnotations> auto& part) {
  fields(part.lane);
  fields(part.position);
  fields(part.annotations);
}
void visit_parts(auto& fields, ExportPartOf<ExportedChunk> auto& part) {
  fields(part.bytes);
}
void visit_parts(auto& fields, ExportPartOf<ExportedLane> auto& part) {
  fields(part.lane);
  fields(part.next_position);
  fields(part.tracking);
}
void visit_parts(auto& fields, ExportPartOf<ExportedQueue> auto& part) {
  fields(part.queue);
  fields(part.gap);
}
void visit_parts(auto&, ExportPartOf<ExportedStreamFormats> auto&) {}

void append_export_part(const ExportPart& part, std::string& bytes) {
  const std::size_t start = bytes.size();
  bytes.append(sizeof(std::uint64_t), '\0');
  FieldWriter fields(bytes);
  fields(part);
  encoding::store<std::uint64_t>(&bytes[start], bytes.size() - start - sizeof(std::uint64_t));
}

void ExportParser::feed(std::string_view bytes) {
  bytes_.erase(0, std::exchange(taken_, 0));
  bytes_.append(bytes);
}

StorageResult<std::optional<ExportPart>> ExportParser::next() {
  const StorageError malformed{StorageErrorCode::kCorrupt, "the export is malformed"};
  const std::string_view rest = std::string_view(bytes_).substr(taken_);
  std::optional<ExportPart> part;
  if (rest.size() < sizeof(std::uint64_t)) return part;
  const auto length = encoding::load<std::uint64_t>(rest.data());
  if (length == 0 || length > kMaxStoredPayload + kChunkTargetBytes) return malformed;
  if (rest.size() - sizeof length < length) return part;
  FieldReader fields(rest.substr(sizeof length, length));
  fields(part.emplace());
  if (!fields.ok()) return malformed;
  taken_ += sizeof length + length;
  return part;
}

}  // namespace coney
