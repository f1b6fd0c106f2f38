#pragma once
// Derives the properties and headers of 0-9-1 from the sections of a message, as RabbitMQ does for
// a consumer of 0-9-1. One object serves many messages in turn. Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/canonical_table.h"
#include "amqp/properties.h"
#include "protocols/amqp10/sections.h"

namespace coney {

// A content header is one frame. This leaves room for the properties and for the broker's own
// headers in a frame of the default size, 128 KiB.
inline constexpr std::size_t kLargestDerivedHeaders = std::size_t{120} << 10;

class DerivedHeader {
 public:
  DerivedHeader() = default;
  DerivedHeader(const DerivedHeader&) = delete;
  DerivedHeader& operator=(const DerivedHeader&) = delete;

  // The views of the results hold as long as the sections' bytes do, and until the next call.
  // REQUIRES: the user id has at most 255 bytes, and x-cc is null or a list.
  void take(const amqp10::Sections& sections, const amqp10::Header& header,
            const amqp10::Properties& properties, bool is_body_encoded);

  // The headers are sorted by key. Routing sees all of them.
  const amqp::PropertyList& properties() const { return list_; }
  bool has_cc() const { return has_cc_; }
  // The payload of the content header frame. If the headers take more than kLargestDerivedHeaders,
  // it lacks the largest ones.
  std::string_view encode(std::uint64_t body_size);

 private:
  void take_annotation(std::string_view key, const amqp10::Value& value);
  void take_basic_property(std::string_view key, const amqp10::Value& value);
  void take_header(const amqp10::Value& section, const amqp10::Header& header);
  void take_properties(const amqp10::Properties& properties);
  std::optional<std::string_view> take_id(const amqp10::Value& id, std::string_view header,
                                          std::string& buffer);
  std::optional<std::string_view> queue_name_in(std::string_view address);
  void take_application_properties(const amqp10::Value& map);
  void sort_headers();

  amqp::PropertyList list_;
  std::string_view reply_to_;
  bool has_cc_ = false;
  std::string unsorted_, sorted_, encoded_;
  amqp::CanonicalTable order_;
  std::string message_id_, correlation_id_, reply_queue_, expiration_;
};

}  // namespace coney
