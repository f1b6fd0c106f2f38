#include <boost/json.hpp>

#include "mgmt-ui/features/messages/browse/browse_query.h"
#include "mgmt-ui/features/messages/browse/browsed_rows.h"
#include "mgmt-ui/features/messages/browse/message_cursor.h"
#include "mgmt-ui/features/messages/browse/route_list.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"

// GET /api/coney/queues/{vhost}/{name}/browse: the messages of a queue, a page at a time, without
// taking them.

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::uint64_t kMostShown = std::uint64_t{64} << 20;

// One answer on its way.
struct Showing {
  Answer answer(const BrowseOutcome& outcome) {
    if (outcome.gone) return no_such_object();
    if (outcome.is_unanswered) return queue_unavailable();
    const json::value next = outcome.next ? json::value(cursor_text(*outcome.next)) : json::value();
    return json_answer(json::object{{"messages", rows.take()},
                                    {"next", next},
                                    {"scanned", outcome.scanned},
                                    {"scan_limited", outcome.scan_limited},
                                    {"unreadable", outcome.unreadable}});
  }

  BrowsedRows rows;
  MessageFilter filter;
};

Reply browse(Call& call) {
  const CatalogQueue* queue = queue_of_path(call);
  if (!queue) return no_such_object();
  if (!call.may_use_queue(queue->record->vhost, Access::kRead, queue->record->name)) {
    return access_refused();
  }
  Faults faults;
  BrowsedRows rows(call, kMostShown, faults);
  const BrowseOrder order = read_order(call.request, faults);
  auto showing = std::make_shared<Showing>(
      Showing{std::move(rows), MessageFilter::parse(call.request, faults)});
  if (faults.any()) return bad_request(faults);
  return Later([&call, id = queue->id, order, showing](Respond respond) {
    std::make_shared<Browser>(
        call.services, id, order, showing->filter,
        [showing, id](const BrowsedMessage& message) {
          showing->rows.add(id, message);
          return showing->rows.has_room();
        },
        [showing, respond = std::move(respond)](const BrowseOutcome& outcome) {
          respond(showing->answer(outcome));
        })
        ->start();
  });
}

}  // namespace

void add_browse(RouteTable& table) {
  table.add("/api/coney/queues/{vhost}/{name}/browse", {get(Need::kManagement, browse)});
}

}  // namespace coney::management
