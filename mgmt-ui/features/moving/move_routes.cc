// /api/coney/move: starts, compares and finishes the move of a whole RabbitMQ. Its tasks run on the
// bridges' threads, so no request has to stay.

#include <fmt/ranges.h>

#include <boost/json.hpp>
#include <deque>

#include "broker/access/login/http/http_client.h"
#include "broker/topology/catalog_definitions.h"
#include "broker/topology/definitions/argument_json.h"
#include "broker/topology/definitions/secret_parameters.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/moving/addresses.h"
#include "mgmt-ui/features/moving/comparison.h"
#include "mgmt-ui/features/moving/move_plan.h"
#include "mgmt-ui/features/moving/route_list.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/views/directory/snapshots.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management::moving_in {
namespace {

namespace json = boost::json;
using moving::MoveOrder;
using OrderPtr = std::shared_ptr<const MoveOrder>;
using RemotePtr = std::shared_ptr<const Remote>;
using Clock = std::chrono::steady_clock;

RabbitApi& rabbit(const Call& call) {
  assert(call.services.component<RabbitApi>());
  return *call.services.component<RabbitApi>();
}

Answer conflict(const std::string& reason) {
  return error_answer(409, "conflict", json::string(reason));
}

std::string shown_url(const MoveOrder& order) {
  return HttpUrl::parse(order.url).value_or(HttpUrl()).shown();
}

// A misspelt "dry_run" must not start a move.
void allow_only(JsonBody& body, std::initializer_list<std::string_view> fields) {
  for (const auto& field : body.object()) {
    if (std::ranges::count(fields, std::string_view(field.key())) == 0)
      body.faults().report(json_pointer(field.key()), "the field is unknown");
  }
}

// Carries out the commands one after the other, and stops at the first that fails.
void carry_out_all(Call& call, const std::shared_ptr<std::deque<TopologyCommand>>& commands,
                   const Answer& success, const Respond& respond) {
  if (commands->empty()) return respond(success);
  TopologyCommand first = std::move(commands->front());
  commands->pop_front();
  submit_logged(call, std::move(first),
                [&call, commands, success, respond](const TopologyAnswer& answer) {
                  if (answer.error || answer.refused) return respond(refusal_answer(answer));
                  carry_out_all(call, commands, success, respond);
                });
}

// ---- the start ----

MoveOrder read_addresses(JsonBody& body) {
  MoveOrder order{.ca_file = body.optional_text("ca_file").value_or("")};
  const auto address = management_url(body.text("url"));
  if (!address) {
    body.faults().report("/url",
                         "the address must look like http://user:password@host:15672, with the "
                         "login percent-encoded");
    return order;
  }
  order.url = *address;
  for (const auto& [field, uris] :
       {std::pair("amqp_uri", &order.amqp_uris), std::pair("stream_uri", &order.stream_uris)}) {
    for (const std::string& given :
         body.optional_words(field).value_or(std::vector<std::string>())) {
      const auto uri = with_login_of(order.url, given);
      uri ? uris->push_back(*uri)
          : body.faults().report(json_pointer(field),
                                 "the URI must look like amqp://host:port or amqps://host:port");
    }
  }
  return order;
}

void follow_plan(Call& call, const std::shared_ptr<const MovePlan>& plan, bool is_dry,
                 const Respond& respond) {
  if (!plan->refusal.empty()) return respond(bad_request(json::string(plan->refusal)));
  json::object summary = plan->summary();
  summary["dry_run"] = is_dry;
  const Answer answer = json_answer(summary);
  if (is_dry) return respond(answer);
  rabbit(call).grant(
      plan->order, plan->grants, [&call, plan, answer, respond](const RemotePtr& granted) {
        if (!granted->error.empty()) return respond(bad_request(json::string(granted->error)));
        const auto succeed = [answer](const TopologyAnswer&) { return answer; };
        std::get<Later>(carry_out(call, ImportDefinitions{{plan, &plan->definitions}}, succeed))(
            respond);
      });
}

using ThenPlanned = std::function<void(const std::shared_ptr<const MovePlan>&)>;

void make_plan(Call& call, const MoveOrder& order, const ThenPlanned& then,
               const RemotePtr& remote) {
  const auto plan = std::make_shared<MovePlan>(MovePlan{remote->error});
  if (!remote->error.empty()) return then(plan);
  plan->refusal = "Coney lacks the memory for the definitions";
  call.snapshots.take([=, &call](const Snapshot& own) {
    if (!own) return then(plan);
    call.services.calculate(
        [=, &config = call.config()] { *plan = plan_move(*remote, order, copy_of(*own), config); },
        [=](bool /*is_done*/) { then(plan); });
  });
}

void read_and_plan(Call& call, const MoveOrder& order, const ThenPlanned& then) {
  rabbit(call).read_for_plan(order, std::bind_front(make_plan, std::ref(call), order, then));
}

Reply start(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  allow_only(*body, {"url", "amqp_uri", "stream_uri", "ca_file", "dry_run"});
  MoveOrder order = read_addresses(*body);
  const bool is_dry = body->flag("dry_run", false);
  if (body->faults().any()) return bad_request(body->faults());
  if (!call.services.has_transfers())
    return conflict("all nodes need release 0.5.0 or a later one");
  order.revision = static_cast<std::uint64_t>(call.services.wall_milliseconds());
  if (const OrderPtr running = MoveOrder::in(call.catalog())) {
    if (shown_url(*running) != shown_url(order))
      return conflict("the move from " + shown_url(*running) + " has to be finished first");
    order.vhosts = running->vhosts;
    order.deferred = running->deferred;
  }
  return Later([&call, order, is_dry](const Respond& respond) {
    read_and_plan(call, order,
                  [=, &call](const auto& plan) { follow_plan(call, plan, is_dry, respond); });
  });
}

// ---- the comparison ----

Reply list_tasks(Call& call) {
  return Later([&call](const Respond& respond) {
    call.services.report_bridges([&call, respond](const std::vector<BridgeStatus>& own) {
      json::array rows;
      for (json::object& row : rows_in(call.others)) rows.push_back(std::move(row));
      for (const BridgeStatus& task : own) {
        if (!is_part_of_move(task.kind)) continue;
        rows.emplace_back(table_to_json(task.fields)).as_object()["node"] = call.config().node_name;
      }
      respond(json_answer(rows));
    });
  });
}

// A client may have published and left after a task's last look. So a comparison without obstacles
// counts only when the tasks have looked again.
struct Comparing {
  Call& call;
  OrderPtr order;
  std::function<void(const Comparison&)> then;
  std::function<void(Comparison&)> narrow{};

  void start() const {
    rabbit(call).read_for_comparison(
        *order, [self = *this](const RemotePtr& remote) { self.ask_tasks(remote, Clock::now()); });
  }

  void add_differences(const Comparison& result) const {
    if (!result.obstacles.empty() || narrow) return then(result);
    read_and_plan(call, *order, [self = *this, whole = result](const auto& plan) mutable {
      whole.differences = plan->refusal.empty() ? plan->differences : std::vector{plan->refusal};
      self.then(whole);
    });
  }

  void ask_tasks(const RemotePtr& remote, Clock::time_point answered_at) const {
    using namespace std::chrono_literals;
    const auto age = std::chrono::floor<std::chrono::milliseconds>(Clock::now() - answered_at);
    call.get_other(call, "/api/coney/move/tasks", [=, self = *this](const Answer& tasks) {
      boost::system::error_code ignored;
      Comparison result =
          compare(*self.order, *remote, self.call.catalog(), json::parse(tasks.body, ignored), age);
      if (self.narrow) self.narrow(result);
      if (result.obstacles.empty() &&
          !std::ranges::all_of(result.queues, &ComparedQueue::is_current)) {
        if (age < 40s)
          return self.call.services.run_after(250ms, [=] { self.ask_tasks(remote, answered_at); });
        result.obstacles.emplace_back("Not all queues have been counted again in time.");
      }
      self.add_differences(result);
    });
  }
};

bool is_held(const Call& call, const std::string& vhost, const std::string& stream) {
  return call.catalog().global_parameters().contains(copied_stream_parameter(vhost, stream));
}

json::object row_of(const Call& call, const ComparedQueue& queue) {
  constexpr std::array kStates{"done", "moving", "has_consumers", "blocked"};
  const Vhost* vhost = call.directory.find_vhost(queue.vhost);
  const CatalogQueue* own = vhost ? vhost->find_queue(queue.name) : nullptr;
  const QueueStats* stats = own ? call.services.statistics().tables().find(own->id) : nullptr;
  return {
      {"vhost", queue.vhost},
      {"name", queue.name},
      {"type", queue.type},
      {"at_start", queue.at_start},
      {"at_rabbitmq", queue.at_rabbitmq},
      {"at_coney", stats ? stats->gauges.messages_ready + stats->gauges.messages_unacknowledged +
                               stats->gauges.messages_delayed
                         : 0},
      {"state", kStates.at(static_cast<std::size_t>(queue.state))},
      {"reason", queue.reason},
      {"publishers_wait", is_held(call, queue.vhost, queue.name)}};
}

Answer answer_of(const Call& call, const MoveOrder& order, const Comparison& result) {
  json::array rows;
  for (const ComparedQueue& queue : result.queues) rows.push_back(row_of(call, queue));
  return json_answer(json::object{
      {"url", shown_url(order)},
      {"can_switch_off", result.obstacles.empty()},
      {"obstacles", json::array(result.obstacles.begin(), result.obstacles.end())},
      {"differences", json::array(result.differences.begin(), result.differences.end())},
      {"queues", std::move(rows)}});
}

Reply show(Call& call) {
  const OrderPtr order = MoveOrder::in(call.catalog());
  if (!order) return json_answer(json::object{{"url", nullptr}});
  return Later([&call, order](const Respond& respond) {
    Comparing{call, order,
              [&call, order, respond](const Comparison& result) {
                respond(answer_of(call, *order, result));
              }}
        .start();
  });
}

// ---- the end ----

Reply end_if_safe(Call& call, const OrderPtr& order, bool is_forced,
                  std::deque<TopologyCommand> all,
                  const std::function<void(Comparison&)>& narrow = {}) {
  const auto commands = std::make_shared<std::deque<TopologyCommand>>(std::move(all));
  return Later([=, &call](const Respond& respond) {
    const auto decide = [=, &call](const Comparison& result) {
      if (!is_forced && !result.obstacles.empty())
        return respond(conflict(fmt::format("{}", fmt::join(result.obstacles, " "))));
      carry_out_all(call, commands, answer_of(call, *order, result), respond);
    };
    // RabbitMQ lists a new client only after its statistics interval.
    const auto confirm = [=, &call](const Comparison& first) {
      if (is_forced || !first.obstacles.empty()) return decide(first);
      call.services.run_after(std::chrono::seconds(5),
                              [=, &call] { Comparing{call, order, decide, narrow}.start(); });
    };
    Comparing{call, order, confirm, narrow}.start();
  });
}

// The order goes last, so that a request that has failed can be repeated.
Reply finish(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  allow_only(*body, {"force", "cancel"});
  const bool cancels = body->flag("cancel", false), is_forced = body->flag("force", false);
  if (body->faults().any()) return bad_request(body->faults());
  const OrderPtr order = MoveOrder::in(call.catalog());
  if (!order) return conflict("no move is under way");
  Definitions bridges{.parameters = order->deferred};
  std::erase_if(bridges.parameters, [&](const ParameterRecord& each) {
    return cancels || !call.directory.find_vhost(each.vhost);
  });
  std::deque<TopologyCommand> commands;
  if (!bridges.parameters.empty())
    commands.emplace_back(ImportDefinitions{share(std::move(bridges))});
  for (const auto& [name, parameter] : call.catalog().global_parameters()) {
    if (name.starts_with(kCopiedStreamPrefix)) commands.emplace_back(DeleteGlobalParameter{name});
  }
  commands.emplace_back(DeleteGlobalParameter{std::string(kMoveParameter)});
  return end_if_safe(call, order, is_forced || cancels, std::move(commands));
}

Reply open_stream(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  allow_only(*body, {"force"});
  const bool is_forced = body->flag("force", false);
  if (body->faults().any()) return bad_request(body->faults());
  const std::string &vhost = call.name("vhost"), &name = call.name("name");
  const OrderPtr order = MoveOrder::in(call.catalog());
  if (!order || !is_held(call, vhost, name))
    return conflict("the publishers of this stream do not wait for a move");
  const auto narrow = [vhost, name, is_forced](Comparison& result) {
    if (result.queues.empty() && !result.obstacles.empty()) return;  // RabbitMQ has not answered.

    std::erase_if(result.queues, [&](const ComparedQueue& each) {
      return each.vhost != vhost || each.name != name;
    });
    result.obstacles.clear();
    // Force gives up only a copy that cannot go on.
    if (is_forced &&
        (result.queues.empty() || result.queues.front().state == ComparedQueue::State::kBlocked))
      return result.queues.clear();
    if (result.queues.empty() || result.queues.front().state != ComparedQueue::State::kDone)
      result.obstacles.emplace_back("The copy of the stream is not complete.");
    if (!is_forced && std::ranges::any_of(result.queues, &ComparedQueue::has_stream_publishers))
      result.obstacles.emplace_back(
          "The stream may still have publishers on RabbitMQ. If you know that none of the clients "
          "there publishes to it, use force.");
  };
  std::deque<TopologyCommand> commands;
  commands.emplace_back(DeleteGlobalParameter{copied_stream_parameter(vhost, name)});
  return end_if_safe(call, order, false, std::move(commands), narrow);
}

}  // namespace
}  // namespace coney::management::moving_in

void coney::management::add_whole_move(RouteTable& table) {
  constexpr Need kNeed = Need::kAdministrator;
  table.add("/api/coney/move", {get(kNeed, moving_in::show), post(kNeed, moving_in::start)});
  table.add("/api/coney/move/tasks", {at_all_nodes(get(kNeed, moving_in::list_tasks))});
  table.add("/api/coney/move/finish", {post(kNeed, moving_in::finish)});
  table.add("/api/coney/move/streams/{vhost}/{name}/open", {post(kNeed, moving_in::open_stream)});
}
