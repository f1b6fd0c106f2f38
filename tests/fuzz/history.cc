// Samples, audit entries, incidents and alert targets as they come from a file or another node,
// times on the command line, and the x-death header. Whatever is accepted has to survive being
// encoded again.
#include <boost/json.hpp>
#include <cstdlib>

#include "broker/model/dead_letter/death.h"
#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/features/alerts/payload.h"
#include "mgmt-ui/features/audit/audit_json.h"
#include "mgmt-ui/features/history/history_json.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace coney;
  using management::SeriesKind;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto values = history::decode(bytes, 0);
  if (values && history::decode(history::encode(*values, 0), 0) != values) std::abort();
  const auto entries = decode_audit_entries(bytes);
  if (entries && decode_audit_entries(encode_audit(*entries)) != entries) std::abort();
  const auto progress = decode_audit_progress(bytes);
  if (progress && decode_audit_progress(encode_audit(*progress)) != progress) std::abort();

  boost::system::error_code ignored;
  const boost::json::value json = boost::json::parse(bytes, ignored);
  merge_histories(SeriesKind::kQueue, history_from_json(SeriesKind::kQueue, json));
  management::audit_row(
      management::entry_of({.add_details = [&json](auto& details) { details["after"] = json; }}));
  namespace alerts = management::alerts;
  management::Faults faults;
  const alerts::Target target = alerts::read_target("hook", json, faults);
  target_row(target);
  if (const auto incident = alerts::read_incident(alerts::Row(json))) {
    const boost::json::value stored = stored_incident(*incident);
    if (alerts::read_incident(alerts::Row(stored)) != incident) std::abort();
    payload_of(target, "", {{*incident, std::max(incident->news_for("hook"), incident->severity)}},
               0);
  }
  cli::parse_time(std::string(bytes), 0);

  const MessageRef message = MessageBuilder("", "", bytes, 0, false, {}).finish();
  if (const auto death = last_death(*message)) revived(*message, *death);
  return 0;
}
