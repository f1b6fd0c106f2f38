#include "broker/model/filter/source_filters.h"

#include <algorithm>
#include <bitset>
#include <utility>
#include <vector>

#include "broker/model/filter/filter_kinds.h"
#include "protocols/amqp10/writer.h"
#include "protocols/limits.h"

namespace coney {
namespace {

using filtering::FilterKind;
using WhyLeftOut = std::optional<std::string>;

// ---- the arguments of a stream's consumer ----

// The queue checks a text, which names a position or an interval.
WhyLeftOut add_stream_offset(amqp::Table& arguments, const amqp10::Value& value) {
  if (const auto time = value.as_timestamp()) {
    arguments.set("x-stream-offset-ms", amqp::Value::int64(std::max<std::int64_t>(*time, 0)));
  } else if (const auto text = value.as_text()) {
    arguments.set("x-stream-offset", amqp::Value::text(*text));
  } else {
    const std::int64_t offset = value.as_integer().value_or(value.as_unsigned() ? INT64_MAX : -1);
    if (offset < 0) return "it is no offset, time or text";
    arguments.set("x-stream-offset", amqp::Value::int64(offset));
  }
  return std::nullopt;
}

WhyLeftOut add_bloom_values(amqp::Table& arguments, const amqp10::Value& value) {
  if (const auto text = value.as_text()) {
    arguments.set("x-stream-filter", amqp::Value::text(*text));
    return std::nullopt;
  }
  amqp10::Items items = value.items();
  if (items.left() > limit::kStreamFilterValues)
    return "it has more than " + std::to_string(limit::kStreamFilterValues) + " values";
  amqp::Array texts;
  while (items.left() != 0) {
    if (const auto text = items.next().as_text()) texts.push_back(amqp::Value::text(*text));
  }
  if (texts.empty() || value.type() == amqp10::Type::kMap)
    return "it is no string or list of strings";
  arguments.set("x-stream-filter", amqp::Value::array(std::move(texts)));
  return std::nullopt;
}

WhyLeftOut add_stream_argument(amqp::Table& arguments, FilterKind kind,
                               const amqp10::Value& value) {
  if (kind == FilterKind::kStreamOffset) return add_stream_offset(arguments, value);
  if (kind == FilterKind::kBloomValues) return add_bloom_values(arguments, value);
  const std::optional<bool> is_wanted = value.as_bool();
  if (!is_wanted) return "it is no boolean";
  arguments.set("x-stream-match-unfiltered", amqp::Value::boolean(*is_wanted));
  return std::nullopt;
}

// ---- the filter set ----

struct NamedFilter {
  amqp10::Value name, filter;
};

class FilterSetReader {
 public:
  explicit FilterSetReader(FilteredSource source) : source_(source) {}

  // Of two filters that exclude each other, the one that is taken first stays in force.
  void take(const NamedFilter& each) {
    const std::optional<FilterKind> kind = filtering::kind_of_filter(each.filter);
    if (!kind) return leave_out(each, "it is unknown");
    if (*kind == FilterKind::kJmsSelector && is_blank(each)) return accepted_.push_back(each);
    const WhyLeftOut why = apply(*kind, each);
    if (!why) {
      in_force_.set(static_cast<std::size_t>(*kind));
      accepted_.push_back(each);
    } else if (*kind == FilterKind::kJmsSelector) {
      result_.refusal = "the JMS selector cannot be applied: " + *why;
      result_.is_invalid = source_ != FilteredSource::kQueue;
    } else {
      leave_out(each, *why);
    }
  }

  SourceFilters finish() {
    amqp10::Writer to(result_.accepted);
    const amqp10::Writer::Mark mark = to.begin();
    for (auto each = accepted_.rbegin(); each != accepted_.rend(); ++each) {
      to.value(each->name);
      to.value(each->filter);
    }
    to.end_map(mark);
    return std::move(result_);
  }

 private:
  bool has(FilterKind kind) const { return in_force_[static_cast<std::size_t>(kind)]; }

  // In JMS, an empty selector is the same as none.
  static bool is_blank(const NamedFilter& selector) {
    const std::optional<std::string_view> text = selector.filter.described().as_text();
    return text && text->find_first_not_of(" \t\f\r\n") == std::string_view::npos;
  }

  WhyLeftOut apply(FilterKind kind, const NamedFilter& each) {
    if (has(kind)) return "a later filter is of the same kind";
    if (!is_condition(kind)) {
      if (source_ != FilteredSource::kStream) return "only streams have it";
      return add_stream_argument(result_.arguments, kind, each.filter.described());
    }
    if (source_ == FilteredSource::kQueue) return "only streams and queue browsers have it";
    if (WhyLeftOut why = check_sql_rules(kind, each)) return why;
    filtering::Condition trial;
    if (WhyLeftOut why = add_filter(trial, kind, each.filter.described())) return why;
    amqp10::Writer(result_.expression).value(each.filter);
    return std::nullopt;
  }

  // These two rules are RabbitMQ's.
  WhyLeftOut check_sql_rules(FilterKind kind, const NamedFilter& each) const {
    if (kind == FilterKind::kJmsSelector) return std::nullopt;
    const bool is_sql = kind == FilterKind::kSql;
    if (is_sql && each.name.as_text() != "sql-filter") return "its key has to be sql-filter";
    const bool has_properties =
        has(FilterKind::kProperties) || has(FilterKind::kApplicationProperties);
    if (is_sql ? has_properties : has(FilterKind::kSql))
      return "SQL and property filters exclude each other";
    return std::nullopt;
  }

  void leave_out(const NamedFilter& each, std::string_view why) {
    constexpr std::size_t kLongestReport = 1000, kLongestName = 100;
    std::string& report = result_.left_out;
    if (report.size() > kLongestReport) return;
    report.append(report.empty() ? "'" : "; '");
    report.append(each.name.as_text().value_or("").substr(0, kLongestName))
        .append("': ")
        .append(why);
  }

  FilteredSource source_;
  SourceFilters result_;
  std::vector<NamedFilter> accepted_;
  std::bitset<filtering::kFilterKinds> in_force_;
};

}  // namespace

// As in RabbitMQ, the later of two filters that exclude each other stays in force.
SourceFilters read_source_filters(const amqp10::Value& filters, FilteredSource source) {
  if (filters.type() != amqp10::Type::kMap) return {};
  std::vector<NamedFilter> all;
  for (amqp10::Items entries = filters.items(); entries.left() != 0;) {
    const amqp10::Value name = entries.next();
    all.push_back({name, entries.next()});
  }
  FilterSetReader reader(source);
  for (auto each = all.rbegin(); each != all.rend(); ++each) reader.take(*each);
  return reader.finish();
}

}  // namespace coney
