#include "broker/model/filter/message_filter.h"

#include <bitset>

#include "broker/model/filter/filter_kinds.h"

namespace coney {

// The expression is the described values of the filters, one after the other. Each has another
// kind.
std::unique_ptr<MessageFilter> MessageFilter::make(std::string_view expression) {
  auto condition = std::make_unique<filtering::Condition>();
  std::bitset<filtering::kFilterKinds> seen;
  for (amqp10::Reader filters(expression); !filters.at_end();) {
    const amqp10::Value filter = filters.next();
    const auto kind = filtering::kind_of_filter(filter);
    if (!kind || !is_condition(*kind) || seen[static_cast<std::size_t>(*kind)]) return nullptr;
    if (add_filter(*condition, *kind, filter.described())) return nullptr;
    seen.set(static_cast<std::size_t>(*kind));
  }
  return condition;
}

}  // namespace coney
