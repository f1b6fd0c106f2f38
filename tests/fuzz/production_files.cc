// The files of a trust store, and the times of a log's rotation.

#include "broker/base/log/log_rotation.h"
#include "broker/base/transport/der_files.h"
#include "tests/fuzz/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using amqp::fuzz::check;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto objects = coney::der_objects_in(text, "CERTIFICATE");
  check(objects || !objects.error().reason.empty(), "a refusal has a reason");
  constexpr std::time_t kNow = 1'800'000'000, kTwoMonths = 5'400'000;
  const auto times = coney::log::parse_rotation_times(text);
  check(!times || coney::log::next_rotation(*times, kNow) < kNow + kTwoMonths, "a rotation comes");
  return 0;
}
