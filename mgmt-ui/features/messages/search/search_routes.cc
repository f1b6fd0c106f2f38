// GET /api/coney/search/{vhost}: the next page of a search through all queues of a vhost.
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/messages/browse/browse_query.h"
#include "mgmt-ui/features/messages/browse/browsed_rows.h"
#include "mgmt-ui/features/messages/search/route_list.h"
#include "mgmt-ui/features/messages/search/search_page.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"

namespace coney::management {

namespace json = boost::json;

namespace {

SearchOrder read_search(const Request& request, Faults& faults) {
  SearchOrder order{MessageFilter::parse_search(request, faults), read_states(request, faults)};
  if (order.filter.is_empty() && !faults.any())
    faults.report("", "A search needs a text, a message id, a correlation id or another filter");
  const auto from = SearchCursor::parse(request.parameter("from").value_or(""));
  if (!from) faults.report("/from", "from must be a cursor that a search has returned");
  order.from = from.value_or(SearchCursor());
  if (const auto text = request.parameter("queues")) {
    if (auto pattern = Pattern::compile(*text, {.utf8 = true})) {
      order.queues = std::move(*pattern);
    } else {
      faults.report("/queues",
                    json::string("queues is not a regular expression: " + pattern.error().message));
    }
  }
  return order;
}

Answer search_answer(const Call& call, const SearchOutcome& outcome, json::array rows) {
  json::array gaps;
  for (const SearchGap& gap : outcome.gaps)
    gaps.push_back(json::object{{"queue", json_text(gap.queue)}, {"reason", gap.reason}});
  const auto& next = outcome.next;
  const std::size_t total = queues_from(call, "").size();
  return json_answer(
      json::object{{"messages", std::move(rows)},
                   {"next", next ? json::value(next->text()) : json::value()},
                   {"next_queue", next ? json::value(json_text(next->queue)) : json::value()},
                   {"scanned", outcome.scanned},
                   {"queues_done", total - (next ? queues_from(call, next->queue).size() : 0)},
                   {"queues_total", total},
                   {"queues_refused", outcome.refused},
                   {"gaps", std::move(gaps)},
                   {"cut_off", !call.services.has_current_definitions()}});
}

Reply search_vhost(Call& call) {
  constexpr std::uint64_t kMostFoundBytes = std::uint64_t{2} << 20;
  if (!call.vhost()) return no_such_object();
  if (!call.may_use(call.name("vhost"))) return access_refused();
  Faults faults;
  SearchOrder order = read_search(call.request, faults);
  const auto rows = std::make_shared<BrowsedRows>(call, kMostFoundBytes, faults);
  if (faults.any()) return bad_request(faults);
  const auto* pace = call.services.component<SearchPace>();
  const SearchPace::Ticket ticket = pace ? pace->admit() : nullptr;
  if (pace && !ticket)
    return error_answer(503, "service_unavailable", "Too many searches are running on this node");
  const auto page = std::make_shared<SearchPage>(call, std::move(order));
  const auto add = [rows](const std::string& queue, QueueId id, const BrowsedMessage& message) {
    rows->add(id, message)["queue"] = json_text(queue);
    return rows->has_room();
  };
  return Later([&call, page, rows, add, ticket](const Respond& respond) {
    page->start(add, [&call, rows, respond, ticket](const SearchOutcome& outcome) {
      respond(search_answer(call, outcome, rows->take()));
    });
  });
}

}  // namespace

void add_searches(RouteTable& table) {
  table.add("/api/coney/search/{vhost}", {get(Need::kManagement, search_vhost)});
}

}  // namespace coney::management
