#pragma once
// The content header of the message that a client is publishing. It is checked in one pass, and
// brought into the form in which RabbitMQ forwards it: the headers are sorted by key, BCC is put
// aside, and the name of the direct reply queue becomes an address. Pure.

#include <string>
#include <string_view>

#include "amqp/canonical_table.h"
#include "amqp/properties.h"

namespace coney {

class PublishedHeader {
 public:
  PublishedHeader() = default;
  PublishedHeader(const PublishedHeader&) = delete;
  PublishedHeader& operator=(const PublishedHeader&) = delete;

  // Takes the payload of a content header frame, whose fixed part the caller has checked.
  // `reply_address` is empty if the channel has no consumer of direct replies. Returns false if the
  // properties are malformed, and the other methods must not be called then. Their views hold until
  // the next call.
  bool take(std::string_view payload, std::string_view reply_address);

  // The properties as the client meant them, with BCC and its own reply_to.
  const amqp::PropertyList& properties() const { return properties_; }
  // The payload that consumers get.
  std::string_view forwarded() const { return rewritten_.empty() ? canonical_ : rewritten_; }
  // See Message::trailer().
  std::string_view blind_copies() const { return blind_copies_; }
  // The properties name no further routing keys, and have nothing that needs a check.
  bool is_plain() const { return is_plain_; }

  std::size_t kept_bytes() const { return canonical_.capacity(); }

 private:
  bool sort_headers(std::string_view payload);
  void rewrite(std::string_view reply_address);

  std::string canonical_;
  amqp::PropertyList properties_;  // These are views into canonical_.
  amqp::CanonicalTable headers_;
  std::string rewritten_;
  std::string_view blind_copies_;
  bool is_plain_ = false;
};

}  // namespace coney
