#pragma once
// A message that a client has published with AMQP 1.0. It is checked, and gets the header of 0-9-1
// that queues and the other protocols read. The trailer keeps what that header cannot express, so
// the bare message is delivered unchanged. One object serves many messages in turn. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "broker/model/amqp10_message/derived_header.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/message.h"
#include "protocols/amqp10/sections.h"

namespace coney {

struct Amqp10Config;

// Whether a publisher may give the annotation x-cc this value.
bool is_valid_cc(const amqp10::Value& value);

class PublishedSections {
 public:
  // `config` outlives this object.
  explicit PublishedSections(const Amqp10Config& config) : config_(config) {}

  // Returns nullopt, or the description of an error; only condition() may be called then. The views
  // of the other methods hold as long as `payload` does, and until the next call.
  std::optional<std::string> take(std::string_view payload);
  // The same for a message that can no longer be refused: the fields of its header and properties
  // may have any type. Returns false in place of an error.
  bool take_leniently(std::string_view payload);
  // The condition of take()'s error: amqp:decode-error, amqp:invalid-field for a bad x-cc, or
  // amqp:unauthorized-access for a user id that is too long to be checked.
  std::string_view condition() const { return condition_; }

  std::optional<std::string_view> to() const;
  std::optional<std::string_view> subject() const;
  const amqp10::Value& message_annotations() const { return sections_.message_annotations; }
  bool is_durable() const;
  // For the Envelope. The annotation x-cc is the header CC there.
  const amqp::PropertyList& properties() const;
  bool is_plain() const;  // As Envelope::is_plain, apart from the size.

  // REQUIRES: both names have at most 255 bytes.
  MessageRef make(std::string_view exchange, std::string_view routing_key);

 private:
  std::optional<std::string> check_annotation_sections();
  void derive(const amqp10::Header& header);
  void choose_body();
  void keep_annotations();
  void keep_later_heads();

  const Amqp10Config& config_;
  std::string_view payload_, condition_;
  amqp10::Sections sections_;
  amqp10::Properties properties_;
  DerivedHeader header_;
  bool has_routing_annotations_ = false;
  Amqp10Trailer trailer_;
  std::string_view first_piece_;  // Is the whole body unless there are several data sections.
  std::uint64_t body_size_ = 0;
  std::string annotations_, later_heads_, trailer_bytes_;
};

}  // namespace coney
