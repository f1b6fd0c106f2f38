// /api/coney/failed-messages: the groups of failed messages in all readable queues, the messages of
// a group, and the replays that send them back or discard them.
#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/messages/browse/message_cursor.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/features/messages/browse/move_messages.h"
#include "mgmt-ui/features/messages/inbox/inbox_task.h"
#include "mgmt-ui/features/messages/inbox/route_list.h"
#include "mgmt-ui/features/messages/inbox/survey.h"
#include "mgmt-ui/features/messages/replay/replay_start.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management::inbox {

namespace json = boost::json;

namespace {

std::optional<MessagePlace> read_before(const Request& request, Faults& faults) {
  const auto text = request.parameter("before");
  const auto place = text ? parse_cursor(*text) : std::nullopt;
  if (text && !place) faults.report("/before", "before must be a queue cursor, such as 0-1234");
  return place;
}

std::optional<SeenMessages> read_selection(std::string_view text, Faults& faults) {
  auto seen = SeenMessages::parse(text);
  if (!seen) faults.report("/selection", "the selection must come from a list of failed messages");
  return seen;
}

// ---- groups ----

std::span<const QueueEntry> remaining_queues(std::span<const QueueEntry> queues,
                                             const Request& request, Faults& faults) {
  const auto after = request.parameter("after");
  if (!after) return queues;
  const std::size_t slash = after->find('/');
  const auto vhost = percent_decode(after->substr(0, slash), false);
  const auto name = percent_decode(after->substr(slash + 1), false);
  if (slash == std::string_view::npos || !vhost || !name) {
    faults.report("/after", "after must be the field next of an earlier answer");
    return {};
  }
  const auto is_done = [&](const QueueEntry& entry) {
    return std::tie(entry.record()->vhost, entry.record()->name) <= std::tie(*vhost, *name);
  };
  return {std::ranges::partition_point(queues, is_done), queues.end()};
}

// The statistics of a replicated queue say nothing while it changes its leader.
bool is_known_empty(const Call& call, const CatalogQueue& queue) {
  const StatsTables& tables = call.services.statistics().tables();
  if (!queue.id.valid() || tables.restoring()) return false;
  const QueueStats* stats = tables.find(queue.id);
  if (stats && (stats->gauges.messages_ready != 0 || stats->gauges.restoring)) return false;
  const NodeNumber leader = stats ? stats->gauges.leader : NodeNumber{};
  const NodeNumber node = queue.members.size() > 1 ? leader : node_of(queue.id.shard);
  if (node == NodeNumber{}) return queue.members.size() <= 1;
  return is_online(call, node);
}

bool may_hold_failures(const Call& call, const CatalogQueue& queue) {
  return queue.settings->type != QueueType::kStream && !queue.record->exclusive &&
         !queue.is_of_exchange() && !is_known_empty(call, queue);
}

void choose_stops(const Call& call, std::span<const QueueEntry> queues, Survey::Order& order) {
  constexpr std::size_t kMostQueues = 200;
  for (const QueueEntry& entry : queues) {
    const CatalogQueue& queue = *entry.queue;
    const QueueRecord& record = *queue.record;
    if ((order.before && record.name != order.queue) || !may_hold_failures(call, queue)) continue;
    order.has_more = order.stops.size() + call.unanswered.size() >= kMostQueues;
    if (order.has_more) return;
    if (!call.may_use(record.vhost) ||
        !call.may_use_queue(record.vhost, Access::kRead, record.name))
      continue;
    order.stops.push_back(
        {Holder(call, queue), queue_state(call, queue) == "running" ? queue.id : QueueId{}});
  }
}

Reply list_groups(Call& call) {
  const bool is_of_vhost = !call.names.empty();
  if (is_of_vhost && !call.vhost()) return not_found("Not Found");
  Faults faults;
  Survey::Order order;
  order.queue = call.request.parameter("queue").value_or("");
  order.scan = read_number(call.request, "scan", kMostSeen, 1, kMostSeen, faults);
  order.before = read_before(call.request, faults);
  if (order.before && (order.queue.empty() || !is_of_vhost))
    faults.report("/before", "before needs a vhost and a queue");
  const auto all = is_of_vhost ? call.directory.queues(*call.vhost())
                               : std::span<const QueueEntry>(call.directory.queues());
  choose_stops(call, remaining_queues(all, call.request, faults), order);
  if (faults.any()) return bad_request(faults);
  return Later([&call, order = std::move(order)](const Respond& respond) {
    std::make_shared<Survey>(call.services, order, respond)->read_next_queue();
  });
}

// ---- the messages of a group ----

class GroupPage {
 public:
  GroupPage(const Call& call, const CatalogQueue& queue, SeenMessages seen, Faults& faults)
      : holder_(call, queue),
        seen_(std::move(seen)),
        limit_(read_number(call.request, "limit", 20, 1, 500, faults)),
        truncate_(read_number(call.request, "truncate", 50'000, 0, kMostShown, faults)) {}

  // Returns false when the page is full.
  bool visit(const BrowsedMessage& browsed) {
    const auto failure =
        seen_.covers(browsed.place) ? holder_.failure(*browsed.message) : std::nullopt;
    if (failure && failure->group() == seen_.group()) add(browsed, *failure);
    read_ += browsed.message->size();
    return precedes(seen_.front(), browsed.place) && rows_.size() < limit_ && shown_ < kMostShown &&
           read_ < Browser::kMostBytes;
  }

  Answer answer(const BrowseOutcome& outcome) {
    if (outcome.gone) return no_such_object();
    if (outcome.is_unanswered) return queue_unavailable();
    const bool goes_on = outcome.next && precedes(seen_.front(), *outcome.next);
    return json_answer(
        json::object{{"messages", std::move(rows_)},
                     {"before", cursor_or_null(goes_on ? outcome.next : std::nullopt)}});
  }

 private:
  static constexpr std::uint64_t kMostShown = std::uint64_t{16} << 20;

  void add(const BrowsedMessage& browsed, const Failure& failure) {
    const Message& message = *browsed.message;
    SeenMessages single(seen_.group());
    single.add(browsed.place, holder_.fingerprint(browsed));
    const std::size_t cut = cut_of(message.body(), truncate_);
    const bool is_cut = cut < message.body().size();
    json::object row = message_to_json(message, false, is_cut ? cut : truncate_);
    for (const auto& field : failure_row(failure, single)) row[field.key()] = field.value();
    row["payload_truncated"] = is_cut;
    row["cursor"] = cursor_text(browsed.place);
    shown_ += json::serialize(row).size();
    rows_.push_back(std::move(row));
  }

  Holder holder_;
  const SeenMessages seen_;
  const std::uint64_t limit_, truncate_;
  std::uint64_t shown_ = 0, read_ = 0;  // Bytes.
  json::array rows_;
};

Reply show_group(Call& call) {
  const CatalogQueue* queue = queue_of_path(call);
  if (!queue) return no_such_object();
  if (!call.may_use_queue(call.name("vhost"), Access::kRead, call.name("name")))
    return access_refused();
  Faults faults;
  const auto seen = read_selection(call.request.parameter("selection").value_or(""), faults);
  if (!seen) return bad_request(faults);
  const auto page = std::make_shared<GroupPage>(call, *queue, *seen, faults);
  const MessagePlace from = read_before(call.request, faults).value_or(seen->end());
  if (faults.any()) return bad_request(faults);
  if (!queue->id.valid()) return queue_unavailable();
  return Later([&call, id = queue->id, from, page](const Respond& respond) {
    static const MessageFilter kEverything{};
    const BrowseOrder order{{.backward = true, .from = from, .unacked = false}, kMostSeen};
    const auto done = [page, respond](const BrowseOutcome& outcome) {
      respond(page->answer(outcome));
    };
    std::make_shared<Browser>(call.services, id, order, kEverything,
                              std::bind_front(&GroupPage::visit, page), done)
        ->start();
  });
}

// ---- actions ----

// Returns null if the body has faults.
std::unique_ptr<InboxTask> read_task(const Call& call, const CatalogQueue& queue, JsonBody& body) {
  Faults& faults = body.faults();
  const auto seen = read_selection(body.text("selection"), faults);
  MessageEdit edit = body.has("edit") ? MessageEdit::read(body.any("edit"), faults) : MessageEdit();
  if (seen && seen->count() > 1 && edit.sets_body())
    faults.report("/edit", "only a single message can get a new body; use replace for a group");
  if (body.flag("reset_retries", false)) edit.reset_retries();
  const auto to = body.optional_text("to");
  if (to && !call.vhost()->find_queue(*to)) faults.report("/to", "the target queue does not exist");
  if (faults.any()) return nullptr;
  return std::make_unique<InboxTask>(call, queue, *seen, std::move(edit), to.value_or(""));
}

template <bool kDiscards>
Reply act(Call& call) {
  const CatalogQueue* queue = queue_of_path(call);
  if (auto refusal = check_move_source(call, queue)) return std::move(*refusal);
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  Replay::Order order =
      kDiscards ? read_replay_order(*body, {"selection"})
                : read_replay_order(*body, {"selection", "edit", "to", "reset_retries"});
  order.discards = kDiscards;
  order.task = read_task(call, *queue, *body);
  return order.task ? start_replay(call, *queue, std::move(order)) : bad_request(body->faults());
}

}  // namespace

}  // namespace coney::management::inbox

void coney::management::add_failed_messages(RouteTable& table) {
  const Operation list = current(get(Need::kManagement, inbox::list_groups));
  table.add("/api/coney/failed-messages", {list});
  table.add("/api/coney/failed-messages/{vhost}", {list});
  table.add("/api/coney/failed-messages/{vhost}/{name}",
            {get(Need::kManagement, inbox::show_group)});
  table.add("/api/coney/failed-messages/{vhost}/{name}/send-back",
            {post(Need::kManagement, inbox::act<false>, 3 * kSmallBody)});
  table.add("/api/coney/failed-messages/{vhost}/{name}/discard",
            {post(Need::kManagement, inbox::act<true>)});
}
