#include "broker/model/filter/filter_kinds.h"

#include <array>
#include <cassert>

#include "broker/model/filter/property_filter.h"
#include "broker/model/filter/sql_filter.h"
#include "protocols/limits.h"

namespace coney::filtering {
namespace {

// In the order of FilterKind. RabbitMQ's own filters have no numbers.
constexpr std::array<amqp10::Descriptor, kFilterKinds> kFilterDescriptors{{
    {0, "rabbitmq:stream-offset-spec"},
    {0, "rabbitmq:stream-filter"},
    {0, "rabbitmq:stream-match-unfiltered"},
    {0x173, "amqp:properties-filter"},
    {0x174, "amqp:application-properties-filter"},
    {0x120, "amqp:sql-filter"},
    {0x0000468c00000004, "apache.org:selector-filter:string"},
}};

// A filter is copied to the nodes that apply it. This is the default size of a frame.
constexpr std::size_t kLargestFilter = limit::kSourceFilter;

}  // namespace

std::optional<FilterKind> kind_of_filter(const amqp10::Value& filter) {
  if (filter.descriptor().as_unsigned() == 0U) return std::nullopt;
  for (std::size_t index = 0; index != kFilterDescriptors.size(); ++index) {
    if (filter.is_described_as(kFilterDescriptors[index])) return static_cast<FilterKind>(index);
  }
  return std::nullopt;
}

std::optional<std::string> add_filter(Condition& condition, FilterKind kind,
                                      const amqp10::Value& value) {
  assert(is_condition(kind));
  if (value.data().size() > kLargestFilter)
    return "it has more than " + std::to_string(kLargestFilter) + " bytes";
  if (!value.is_well_formed()) return "it is malformed";
  if (kind == FilterKind::kProperties) return add_properties_filter(condition, value);
  if (kind == FilterKind::kApplicationProperties)
    return add_application_properties_filter(condition, value);
  const std::optional<std::string_view> sql = value.as_text();
  if (!sql) return "it is no string";
  return add_sql_filter(condition, *sql, kind == FilterKind::kSql ? Dialect::kAmqp : Dialect::kJms);
}

}  // namespace coney::filtering
