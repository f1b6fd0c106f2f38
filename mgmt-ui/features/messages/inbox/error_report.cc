#include "mgmt-ui/features/messages/inbox/error_report.h"

#include <algorithm>
#include <charconv>
#include <chrono>

#include "amqp/table.h"
#include "protocols/amqp10/address.h"

namespace coney::management::inbox {
namespace {

std::string_view up_to_any(std::string_view text, std::string_view ends) {
  return text.substr(0, text.find_first_of(ends));
}

// MassTransit writes "2026-01-31T12:00:00.0000000Z", and NServiceBus "2026-01-31 12:00:00:000000
// Z".
std::uint64_t seconds_in(std::string_view time) {
  using namespace std::chrono;
  if (time.size() < 19) return 0;
  const auto number = [time](std::size_t at, std::size_t digits = 2) {
    std::uint16_t value = 0;
    std::from_chars(time.data() + at, time.data() + at + digits, value);
    return value;
  };
  const year_month_day date{year(number(0, 4)), month(number(5)), day(number(8))};
  if (!date.ok() || date.year() < year(1970)) return 0;
  const sys_seconds at =
      sys_days(date) + hours(number(11)) + minutes(number(14)) + std::chrono::seconds(number(17));
  return static_cast<std::uint64_t>(at.time_since_epoch().count());
}

// Spring wraps each exception in the same class, which is all that a truncated trace may show.
std::string_view root_cause_in(std::string_view trace) {
  constexpr std::string_view kCausedBy = "\nCaused by: ";
  if (const std::size_t at = trace.rfind(kCausedBy); at != std::string_view::npos)
    trace.remove_prefix(at + kCausedBy.size());
  const std::string_view name = up_to_any(trace, ":\r\n");
  const bool is_class = !name.contains(' ');
  return is_class && !name.ends_with("ListenerExecutionFailedException") ? name : "";
}

std::optional<ErrorReport> report_of_spring(std::string_view headers) {
  const auto trace = text_header(headers, "x-exception-stacktrace");
  const auto error = text_header(headers, "x-exception-message");
  if (!trace && !error) return std::nullopt;
  ErrorReport report{.framework = "spring",
                     .exception = root_cause_in(trace.value_or("")),
                     .error = error.value_or("")};
  const std::string_view exchange = text_header(headers, "x-original-exchange").value_or("");
  const std::string_view key = text_header(headers, "x-original-routingKey").value_or("");
  if (std::max(exchange.size(), key.size()) > UINT8_MAX) return report;
  report.exchange = exchange;
  report.routing_key = key;
  if (exchange.empty()) report.origins.emplace_back(key);
  return report;
}

// An input address looks like rabbitmq://host/vhost/queue?option=value. Skipped messages have none.
std::optional<ErrorReport> report_of_masstransit(std::string_view headers,
                                                 std::string_view holder) {
  const auto reason = text_header(headers, "MT-Reason");
  const auto exception = text_header(headers, "MT-Fault-ExceptionType");
  if (!reason && !exception) return std::nullopt;
  ErrorReport report{.framework = "masstransit"};
  if (reason && reason != "fault") {
    report.reason = "skipped";
  } else {
    report.exception = exception.value_or("");
    report.error = text_header(headers, "MT-Fault-Message").value_or("");
    report.time = seconds_in(text_header(headers, "MT-Fault-Timestamp").value_or(""));
    const auto path = up_to_any(text_header(headers, "MT-Fault-InputAddress").value_or(""), "?");
    report.origins.push_back(amqp10::percent_decode(path.substr(path.rfind('/') + 1)).value_or(""));
  }
  for (const std::string_view suffix : {"_error", "_skipped"}) {
    if (holder.ends_with(suffix))
      report.origins.emplace_back(holder.substr(0, holder.size() - suffix.size()));
  }
  return report;
}

// Old versions append "@machine" to the queue.
std::optional<ErrorReport> report_of_nservicebus(std::string_view headers) {
  const auto queue = text_header(headers, "NServiceBus.FailedQ");
  if (!queue) return std::nullopt;
  return ErrorReport{
      .framework = "nservicebus",
      .exception = text_header(headers, "NServiceBus.ExceptionInfo.ExceptionType").value_or(""),
      .error = text_header(headers, "NServiceBus.ExceptionInfo.Message").value_or(""),
      .time = seconds_in(text_header(headers, "NServiceBus.TimeOfFailure").value_or("")),
      .origins = {std::string(*queue), std::string(up_to_any(*queue, "@"))}};
}

bool looks_like_id(std::string_view word) {
  return word.find_first_of("0123456789@=_/") != std::string_view::npos ||
         (word.size() >= 6 && word.find_first_not_of("abcdefABCDEF-.,:") == std::string_view::npos);
}

}  // namespace

std::optional<std::string_view> text_header(std::string_view headers, std::string_view name) {
  amqp::Decoder value(amqp::find_encoded(headers, name));
  const std::uint8_t tag = value.u8();
  return tag == 'S' || tag == 'x' ? std::optional(value.long_string()) : std::nullopt;
}

std::optional<ErrorReport> read_error_report(std::string_view headers, std::string_view holder) {
  auto report = report_of_nservicebus(headers);
  if (!report) report = report_of_masstransit(headers, holder);
  if (!report) report = report_of_spring(headers);
  if (!report) return std::nullopt;
  std::erase_if(report->origins,
                [](const std::string& name) { return name.empty() || name.size() > UINT8_MAX; });
  return report;
}

bool is_error_header(std::string_view name) {
  constexpr std::string_view kNames[] = {"x-exception-message",
                                         "x-exception-stacktrace",
                                         "x-original-exchange",
                                         "x-original-routingKey",
                                         "MT-Reason",
                                         "NServiceBus.FailedQ",
                                         "NServiceBus.FLRetries",
                                         "NServiceBus.Retries",
                                         "NServiceBus.Retries.Timestamp",
                                         "NServiceBus.TimeOfFailure"};
  return std::ranges::count(kNames, name) != 0 || name.starts_with("MT-Fault-") ||
         name.starts_with("NServiceBus.ExceptionInfo.");
}

std::string without_ids(std::string_view error) {
  constexpr std::string_view kOpening = "'\"[({<", kClosing = "'\"])}>";
  constexpr std::size_t kMostWords = 40;
  std::string_view rest = up_to_any(error, "\r\n");
  std::string pattern;
  for (std::size_t words = 0; !rest.empty() && words != kMostWords; ++words) {
    const std::size_t quote = kOpening.find(rest.front());
    const bool is_quoted = quote != std::string_view::npos;
    const auto word = rest.substr(0, rest.find(' ', is_quoted ? rest.find(kClosing[quote], 1) : 0));
    pattern.append(words == 0 ? "" : " ").append(is_quoted || looks_like_id(word) ? "*" : word);
    if (pattern.ends_with("* *")) pattern.resize(pattern.size() - 2);
    rest.remove_prefix(std::min(rest.size(), word.size() + 1));
  }
  return pattern;
}

}  // namespace coney::management::inbox
