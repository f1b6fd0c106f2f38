// The notations of delivery times, rates and group keys.

#include "broker/model/arguments/delivery_rules.h"

#include "broker/queue/core/message_label.h"
#include "tests/fuzz/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using amqp::fuzz::check;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::uint64_t time = coney::parse_delivery_time(text);
  check(coney::parse_delivery_time(std::to_string(time)) == time, "a time is within its range");
  check(coney::parse_delivery_rate(amqp::Value::text(text)) != 0, "a rate has an interval");
  const auto key = coney::parse_group_by(amqp::Value::text(text));
  check(!key || text.ends_with(key->header), "a header keeps its name");
  return 0;
}
