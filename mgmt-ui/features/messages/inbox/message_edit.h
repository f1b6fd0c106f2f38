#pragma once
// An operator's change to failed messages. What it does not name keeps its bytes, also in the
// trailers of AMQP 1.0 and MQTT. Pure.

#include <boost/json/object.hpp>

#include "mgmt-ui/base/body/faults.h"
#include "mgmt-ui/features/messages/inbox/edited_trailers.h"

namespace coney::management::inbox {

bool is_death_header(std::string_view name);

class MessageEdit {
 public:
  // Reads set_headers, remove_headers, and one of replace, body and body_base64.
  static MessageEdit read(const boost::json::value& given, Faults& faults);

  // Celery and MassTransit will count their attempts from zero. That leaves the edit empty.
  void reset_retries() { resets_retries_ = true; }
  bool resets_retries() const { return resets_retries_; }
  bool is_empty() const { return headers_.empty() && !body_ && !replacement_; }
  bool sets_body() const { return body_.has_value(); }
  // Names what changes, without any value.
  boost::json::object summary() const;

  // Also removes the headers that `is_obsolete` names. Returns null if the text to replace is
  // missing, the result is too large, or the message's protocol cannot express it.
  MessageRef apply(const Message& message, bool (*is_obsolete)(std::string_view header),
                   std::size_t largest_body) const;

 private:
  struct Replacement {
    std::string text, with;
  };

  // These return what is wrong with the field, or an empty text.
  std::string_view take(std::string_view key, const boost::json::value& value);
  std::string_view take_set_headers(const boost::json::value& value);
  std::string_view take_remove_headers(const boost::json::value& value);
  std::string_view take_replacement(const boost::json::value& value);
  std::optional<std::string> new_content(const Message& message) const;

  HeaderChanges headers_;
  std::optional<std::string> body_;
  std::optional<Replacement> replacement_;
  bool resets_retries_ = false;
};

}  // namespace coney::management::inbox
