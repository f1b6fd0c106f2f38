// GET /api/coney/trends: what the stored histories of all nodes say about queues and disks.
#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/row.h"
#include "mgmt-ui/features/findings/route_list.h"
#include "mgmt-ui/features/history/stored_history.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/views/health/queue_views.h"

namespace coney::management {

namespace json = boost::json;

namespace {

using TrendSubjects = std::vector<StoredHistory::Subject>;

// Queues that have changed lately come first, and the longest of them.
TrendSubjects trend_subjects(const Call& call) {
  constexpr std::size_t kMostQueues = 200;
  constexpr Millisecond kLately = 600'000;
  const Millisecond now = call.services.statistics().now();
  std::vector<const QueueStats*> queues;
  call.services.statistics().tables().for_each_queue([&](const QueueStats& queue) {
    if (is_mqtt_subscription(*queue.record) && queue.gauges.consumers == 0) return;
    if (queue.gauges.messages_ready != 0 && queue.record->type != "stream" &&
        call.sees(queue.record->vhost))
      queues.push_back(&queue);
  });
  const auto end =
      queues.begin() + static_cast<std::ptrdiff_t>(std::min(kMostQueues, queues.size()));
  std::ranges::partial_sort(queues, end, std::greater(), [now](const QueueStats* queue) {
    return std::pair(queue->changed_at + kLately > now, queue->gauges.messages_ready);
  });
  TrendSubjects subjects;
  for (const QueueStats* queue : std::span(queues.begin(), end))
    subjects.push_back({SeriesKind::kQueue, queue->record->vhost, queue->record->name});
  if (call.caller.is_monitoring())
    subjects.push_back({SeriesKind::kNode, "", call.config().node_name});
  return subjects;
}

// A node that was down has missed a part, so the longest trend of any node counts.
Answer merged_trends(const Call& call, std::map<StoredHistory::Subject, Trend> trends) {
  for (const auto& [node, answer] : call.others) {
    for (const TrendView& row : read_fields<std::vector<TrendView>>(findings::Row(answer))) {
      Trend& trend = trends[{row.kind == TrendView::kQueue ? SeriesKind::kQueue : SeriesKind::kNode,
                             row.vhost, row.name}];
      trend.had_consumers |= row.had_consumers;
      if (row.seconds <= trend.seconds) continue;
      trend.seconds = row.seconds;
      trend.change = row.change;
    }
  }
  json::array rows;
  for (const auto& [subject, trend] : trends) {
    if (trend.change == 0 && !trend.had_consumers) continue;
    const char* kind = subject.kind == SeriesKind::kQueue ? TrendView::kQueue : TrendView::kDisk;
    rows.push_back(view_row(TrendView{kind, subject.vhost, json_text(subject.name), trend.change,
                                      trend.seconds, trend.had_consumers}));
  }
  return json_answer(rows);
}

Reply list_trends(Call& call) {
  if (!call.services.stored_history()) return merged_trends(call, {});
  return Later([&call, subjects = trend_subjects(call)](const Respond& respond) {
    const auto take = [&call, subjects, respond](const auto& found) {
      std::map<StoredHistory::Subject, Trend> trends;
      for (std::size_t n = 0; found && n != subjects.size(); ++n) trends[subjects[n]] = (*found)[n];
      respond(merged_trends(call, std::move(trends)));
    };
    call.services.stored_history()->find_trends(subjects, call.services.wall_milliseconds() / 1000,
                                                take);
  });
}

}  // namespace

void add_trends(RouteTable& table) {
  table.add("/api/coney/trends", {at_all_nodes(get(Need::kManagement, list_trends))});
}

}  // namespace coney::management
