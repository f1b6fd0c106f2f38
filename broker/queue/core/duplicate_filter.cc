#include "broker/queue/core/duplicate_filter.h"

#include <openssl/sha.h>

#include "broker/model/message/message_draft.h"

namespace coney {

std::optional<DuplicateFilter::Digest> DuplicateFilter::digest_of(const Message& message,
                                                                  std::string_view header) {
  amqp::Value value = header_in(property_list_of(message).headers.value_or(""), header);
  if (value == amqp::Value{}) return std::nullopt;
  if (value.is_integer()) value.tag = 'l';  // Clients choose different widths for the same number.
  std::string bytes;
  amqp::encode_value(bytes, value);
  Digest digest;
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  return digest;
}

}  // namespace coney
