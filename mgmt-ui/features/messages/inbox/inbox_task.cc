#include "mgmt-ui/features/messages/inbox/inbox_task.h"

#include <boost/json.hpp>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/messages/inbox/error_report.h"

namespace coney::management::inbox {
namespace {

bool is_record_of_failure(std::string_view header) {
  return is_error_header(header) || is_death_header(header);
}

}  // namespace

InboxTask::InboxTask(const Call& call, const CatalogQueue& queue, SeenMessages seen,
                     MessageEdit edit, std::string to)
    : holder_(call, queue),
      seen_(std::move(seen)),
      edit_(std::move(edit)),
      to_(std::move(to)),
      largest_body_(call.config().max_message_size) {}

void InboxTask::begin_count() {
  counting_.emplace(seen_.group());
  fingerprints_.clear();
}

bool InboxTask::accept_count() {
  assert(counting_);
  const bool is_as_seen = counting_->count() != 0 && seen_.includes(*counting_);
  counting_.reset();
  std::ranges::sort(fingerprints_);
  return is_as_seen;
}

std::optional<WayBack> InboxTask::select(const BrowsedMessage& browsed) {
  auto failure = seen_.covers(browsed.place) ? holder_.failure(*browsed.message) : std::nullopt;
  if (!failure || failure->group() != seen_.group()) return std::nullopt;
  const std::uint64_t fingerprint = holder_.fingerprint(browsed);
  if (counting_) {
    counting_->add(browsed.place, fingerprint);
    if (fingerprints_.size() < seen_.count()) fingerprints_.push_back(fingerprint);
  } else if (!std::ranges::binary_search(fingerprints_, fingerprint)) {
    return std::nullopt;
  }
  latest_ = std::move(*failure);
  WayBack way = latest_.way;
  way.is_proven = way.is_proven && edit_.is_empty() && !is_redirected();
  if (!is_redirected()) return way;
  way.death.queue = to_;
  if (way.death.exchange.empty()) way.death.routing_key = to_;
  return way;
}

// An old report would hide the cause of the next failure. With its x-death, a message would still
// count as failed in any queue but its origin.
MessageRef InboxTask::edited(const MessageRef& message) const {
  return edit_.apply(*message, is_redirected() ? is_record_of_failure : is_error_header,
                     largest_body_);
}

// Users who may not read the queue see the entry too, so it quotes no content.
void InboxTask::describe(AuditEvent& event) const {
  event.related = json_text(latest_.way.death.queue);
  boost::json::object request{{"reason", json_text(latest_.way.death.reason)}};
  if (!latest_.cause.empty() && !latest_.cause_quotes_error)
    request["cause"] = json_text(latest_.cause);
  if (!to_.empty()) request["to"] = to_;
  if (edit_.resets_retries()) request["reset_retries"] = true;
  if (!edit_.is_empty()) request["edit"] = edit_.summary();
  event.add_details = [request](boost::json::object& details) { details["request"] = request; };
}

}  // namespace coney::management::inbox
