#include "persistence/groups/group_records.h"

#include "persistence/encoding.h"
#include "persistence/fields.h"

namespace coney {

Payload encode_members(const Members& members) {
  std::string bytes;
  FieldWriter fields(bytes);
  for (const Member& member : members) {
    fields(member.id);
    fields(member.votes);
  }
  return std::make_shared<const std::string>(std::move(bytes));
}

std::optional<Members> decode_members(std::string_view bytes) {
  encoding::Cursor cursor(bytes);
  Members members;
  while (cursor.left() > 0) {
    const MemberId id{cursor.varint()};
    members.push_back({id, cursor.byte() != 0});
  }
  if (!cursor.ok()) return std::nullopt;
  return members;
}

}  // namespace coney
