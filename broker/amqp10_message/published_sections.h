#pragma once
// A message that a client has published with AMQP 1.0. It is checked, and gets the header of 0-9-1
// that queues and the other protocols read. The trailer keeps what that header cannot express, so
// the bare message is delivered unchanged. One object serves many messages in turn. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "broker/message/message.h"

namespace coney {

struct Amqp10Config;

class PublishedSections {
 public:
  // `config` outlives this object.
  explicit PublishedSections(const Amqp10Config& config) : config_(config) {}

  // Returns nullopt, or the description of an amqp:decode-error; the other methods must not be
  // called then. Their views hold as long as `payload` does, and until the next call.
  std::optional<std::string> take(std::string_view payload);

  std::optional<std::string_view> to() const;
  std::optional<std::string_view> subject() const;
  bool is_durable() const;
  // For the Envelope. The annotation x-cc is the header CC there.
  const amqp::PropertyList& properties() const;
  bool is_plain() const;  // As Envelope::is_plain, apart from the size.

  // REQUIRES: both names have at most 255 bytes.
  MessageRef make(std::string_view exchange, std::string_view routing_key);

 private:
  const Amqp10Config& config_;
};

}  // namespace coney
