#include "broker/model/message/amqp10_trailer.h"

#include <array>
#include <span>

namespace coney {

void Amqp10Trailer::write(std::string& out) const {
  constexpr std::size_t kFixedSize = 7;
  const std::array all{annotations, front, later_heads, footer, changed_headers, death_times};
  std::span<const std::string_view> parts = all;
  while (!parts.empty() && parts.back().empty()) parts = parts.first(parts.size() - 1);
  std::size_t size = kFixedSize;
  for (const std::string_view part : parts) size += sizeof(std::uint32_t) + part.size();
  out.resize(size);
  char* to = out.data();
  *to++ = kTag;
  *to++ = static_cast<char>(body);
  *to++ = static_cast<char>(has_one_key);
  to = amqp::wire::store(to, annotation_count);
  for (const std::string_view part : parts) {
    to = amqp::wire::store(to, static_cast<std::uint32_t>(part.size()));
    to = amqp::wire::store_bytes(to, part);
  }
}

}  // namespace coney
