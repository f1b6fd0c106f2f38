#pragma once
// What Spring AMQP, MassTransit and NServiceBus write into the headers of a message that they move
// to an error queue. Any client can write these headers, so they prove nothing. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coney::management::inbox {

// The views are into the headers, or literals.
struct ErrorReport {
  std::string_view framework;             // "spring", "masstransit" or "nservicebus".
  std::string_view reason = "exception";  // Or "skipped".
  std::string_view exception{}, error{};  // The exception's class and its message.
  std::uint64_t time = 0;                 // Seconds since 1970; 0 is unknown.
  std::vector<std::string> origins{};  // Possible names of the failing queue, the likeliest first.
  // Spring names the way on which the message came instead of the queue.
  std::optional<std::string_view> exchange{};
  std::string_view routing_key{};
};

// `headers` is an encoded table, and `holder` is the queue in which the message waits.
std::optional<ErrorReport> read_error_report(std::string_view headers, std::string_view holder);
bool is_error_header(std::string_view name);

// Returns nullopt if the header is missing or no text.
std::optional<std::string_view> text_header(std::string_view headers, std::string_view name);

// Returns the first line with a * for each quotation, and for each word that looks like an id.
std::string without_ids(std::string_view error);

}  // namespace coney::management::inbox
