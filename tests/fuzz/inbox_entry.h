#pragma once
// Error headers, selections and edits of failed messages. An edited message has to be well-formed.

#include <boost/json.hpp>

#include "broker/config/config.h"
#include "broker/model/amqp10_message/delivered_sections.h"
#include "broker/model/amqp10_message/published_sections.h"
#include "mgmt-ui/features/messages/inbox/error_report.h"
#include "mgmt-ui/features/messages/inbox/message_edit.h"
#include "mgmt-ui/features/messages/inbox/seen_messages.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

inline void failed_message(std::string_view input) {
  namespace inbox = management::inbox;
  using amqp::fuzz::check;
  inbox::read_error_report(input, "work_error");
  check(inbox::without_ids(input).size() <= input.size(), "a cause is no longer than its error");
  if (const auto seen = inbox::SeenMessages::parse(input))
    check(seen->includes(*seen), "a selection includes itself");
  management::Faults faults;
  boost::system::error_code ignored;
  inbox::MessageEdit::read(boost::json::parse(input, ignored), faults).summary();

  const Amqp10Config config;
  PublishedSections published(config);
  if (published.take(input)) return;
  const auto edit = inbox::MessageEdit::read(
      boost::json::parse(R"({"set_headers": {"a": 1, "x-b": "c"}, "body": "new"})"), faults);
  const MessageRef edited = edit.apply(*published.make("", "work"), inbox::is_error_header, 100);
  if (!edited) return;
  DeliveredSections delivered(config);
  delivered.take(*edited, {});
  const std::string payload =
      std::string(delivered.front()).append(delivered.body()).append(delivered.back());
  check(!published.take(payload), "an edited message can be published");
  check(inbox::content_of(*published.make("", "work")) == "new", "it has the new body");
}

}  // namespace coney::fuzz
