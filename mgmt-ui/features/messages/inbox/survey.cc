#include "mgmt-ui/features/messages/inbox/survey.h"

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/messages/browse/message_cursor.h"
#include "mgmt-ui/features/messages/replay/selection.h"

namespace coney::management::inbox {

namespace json = boost::json;

namespace {

// So much is read of a queue that shows no failure, which is probably a backlog of work.
constexpr std::uint64_t kSampledMessages = 2000, kSampledBytes = std::uint64_t{16} << 20;
constexpr std::chrono::seconds kLastStart{2}, kLastRead{20};

}  // namespace

json::object failure_row(const Failure& failure, const SeenMessages& seen) {
  const LastDeath& death = failure.way.death;
  return {{"origin", json_text(death.queue)},
          {"reason", json_text(death.reason)},
          {"framework", failure.framework},
          {"cause", json_text(failure.cause)},
          {"error", json_text(failure.error)},
          {"failed_at", death.time == 0 ? json::value() : json::value(died_at(death))},
          {"selection", seen.text()}};
}

json::value cursor_or_null(const std::optional<MessagePlace>& place) {
  return place ? json::value(cursor_text(*place)) : json::value();
}

void Survey::read_next_queue() {
  const bool is_spent = scanned_ >= kMostSeen || groups_.size() >= kMostDeadLetterGroups ||
                        Clock::now() > began_ + kLastStart;
  if (done_ == order_.stops.size() || (done_ != 0 && is_spent)) return answer();
  reading_ = {};
  const QueueId id = order_.stops[done_].id;
  if (!id.valid()) return end_queue({.is_unanswered = true});
  const BrowseOrder order{{.backward = true, .from = order_.before, .unacked = false}, order_.scan};
  std::make_shared<Browser>(services_, id, order, everything_,
                            std::bind_front(&Survey::visit, this),
                            std::bind_front(&Survey::end_queue, shared_from_this()))
      ->start();
}

bool Survey::visit(const BrowsedMessage& browsed) {
  ++reading_.messages;
  reading_.bytes += browsed.message->size();
  const bool is_named = holder().record().name == order_.queue;
  const auto failure = holder().failure(*browsed.message);
  if (failure) reading_.has_failures = true;
  if (failure && (order_.queue.empty() || is_named || failure->way.death.queue == order_.queue)) {
    const std::uint64_t id = failure->group();
    if (!reading_.groups.contains(id))
      reading_.groups.emplace(id, Group{*failure, SeenMessages(id)});
    reading_.groups.at(id).seen.add(browsed.place, holder().fingerprint(browsed));
  }
  reading_.is_sampled = !reading_.has_failures && !is_named &&
                        (reading_.messages >= kSampledMessages || reading_.bytes >= kSampledBytes);
  return !reading_.is_sampled && reading_.groups.size() < kMostDeadLetterGroups &&
         reading_.bytes < Browser::kMostBytes && Clock::now() < began_ + kLastRead;
}

std::string_view Survey::why_partial(const BrowseOutcome& outcome) const {
  if (outcome.is_unanswered || outcome.gone) return "unavailable";
  if (outcome.next) return reading_.is_sampled ? "sampled" : "limit";
  return outcome.unreadable != 0 ? "unreadable" : "";
}

void Survey::end_queue(const BrowseOutcome& outcome) {
  const QueueRecord& queue = holder().record();
  const auto add = [&queue](json::array& rows, json::object row) {
    row["vhost"] = json_text(queue.vhost);
    row["queue"] = json_text(queue.name);
    rows.push_back(std::move(row));
  };
  for (const auto& [id, group] : reading_.groups) {
    json::object row = failure_row(group.newest, group.seen);
    row["messages"] = group.seen.count();
    row["obstacle"] = obstacle_of(holder().vhost(), queue.name, group.newest.way.death.queue);
    add(groups_, std::move(row));
  }
  if (const std::string_view why = why_partial(outcome); !why.empty())
    add(partial_,
        {{"why", why}, {"scanned", outcome.scanned}, {"before", cursor_or_null(outcome.next)}});
  scanned_ += outcome.scanned;
  ++done_;
  read_next_queue();
}

void Survey::answer() {
  json::value next;
  if (done_ < order_.stops.size() || order_.has_more) {
    assert(done_ != 0);
    const QueueRecord& last = order_.stops[done_ - 1].holder.record();
    next = percent_encode(last.vhost) + "/" + percent_encode(last.name);
  }
  std::ranges::sort(groups_, std::greater(),
                    [](const json::value& row) { return row.at("messages").as_uint64(); });
  respond_(json_answer(json::object{{"groups", std::move(groups_)},
                                    {"partial", std::move(partial_)},
                                    {"scanned", scanned_},
                                    {"next", next}}));
}

}  // namespace coney::management::inbox
