// The input is a search's cursor, a table of headers, and a body that is labelled as compressed.
#include <cstdlib>

#include "amqp/properties.h"
#include "mgmt-ui/features/messages/browse/exact_headers.h"
#include "mgmt-ui/features/messages/browse/unpacked_body.h"
#include "mgmt-ui/features/messages/search/search_cursor.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace coney::management;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto cursor = SearchCursor::parse(bytes);
  if (cursor && SearchCursor::parse(cursor->text()) != cursor) std::abort();

  const auto table = amqp::decode_table(bytes);
  if (table && !amqp::is_utf8(exact_text(amqp::Value::table(*table)))) std::abort();

  std::string header;
  amqp::encode_content_header(header, size, amqp::PropertyList{.content_encoding = "deflate"});
  coney::MessageBuilder builder("", "", header, size, false);
  builder.append(bytes);
  const coney::MessageRef message = builder.finish();
  const auto part = unpack_body(*message, 100), more = unpack_body(*message, 20'000);
  if (part && (part->bytes.size() > 100 || !more->bytes.starts_with(part->bytes))) std::abort();
  return 0;
}
