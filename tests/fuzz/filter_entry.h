#pragma once
// The input is read as an SQL filter, as a JMS selector, as the filter set of a source, and as an
// expression from another node. What compiles is applied to a message.

#include <string>
#include <string_view>

#include "broker/model/filter/message_operands.h"
#include "tests/fuzz/check.h"
#include "tests/unit/broker/model/filter/filter_fixture.h"

namespace coney::fuzz {

using amqp::fuzz::check;

inline void apply_filter(MessageFilter& filter) {
  using namespace filter_test;
  static const MessageRef message =
      message_with({text("s"), text("añb%c"), text("n"), number(INT64_MIN), text("f"),
                    written(&Writer::float64, 1e300), text("b"), written(&Writer::boolean, true),
                    text("x"), written(&Writer::binary, "\xff"), text("z"), kNull},
                   {.message_id = amqp10::Value::of("\x53\x07"), .subject = "order"});
  std::uint64_t first = 0, second = 0;
  const bool matches = filter.matches(*message, kNow, first);
  check(filter.matches(*message, kNow, second) == matches, "a filter gives the same answer again");
  check(first == second, "the work depends only on the filter and the message");
  check(first <= filtering::MessageOperands::kMostWork, "the work has its limit");
}

inline void filter_set(std::string_view encoded, FilteredSource source) {
  const amqp10::Value set = amqp10::Value::of(encoded);
  if (set.type() != amqp10::Type::kMap || !set.is_well_formed()) return;
  const SourceFilters read = read_source_filters(set, source);
  if (read.refusal) return check(amqp::is_utf8(*read.refusal), "a refusal is UTF-8");
  const amqp10::Value accepted = amqp10::Value::of(read.accepted);
  check(accepted.is_well_formed(), "the accepted filters are well-formed");
  const SourceFilters again = read_source_filters(accepted, source);
  check(again.left_out.empty() && again.accepted == read.accepted &&
            again.expression == read.expression && again.arguments == read.arguments,
        "exactly the accepted filters are in force");
  const auto filter = MessageFilter::make(read.expression);
  check(filter != nullptr, "an accepted filter can be made");
  apply_filter(*filter);
}

inline void filter(std::string_view input) {
  filter_set(filter_test::map_of(filter_test::sql(input)), FilteredSource::kStream);
  filter_set(filter_test::map_of(filter_test::selector(input)), FilteredSource::kBrowser);
  filter_set(input, FilteredSource::kStream);
  if (const auto made = MessageFilter::make(input)) apply_filter(*made);
}

}  // namespace coney::fuzz
