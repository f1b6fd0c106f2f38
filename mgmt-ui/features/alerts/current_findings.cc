#include "mgmt-ui/features/alerts/current_findings.h"

#include "mgmt-ui/features/alerts/reporter.h"
#include "mgmt-ui/features/findings/inspection.h"
#include "mgmt-ui/http/routing/forwarding.h"

namespace coney::management::alerts {

namespace json = boost::json;

namespace {

Answer with_starts(Answer answer, const IncidentsCore& incidents) {
  std::map<FindingKey, std::int64_t> starts;
  for (const Incident* open : incidents.open()) starts.emplace(open->key(), open->began_at);
  boost::system::error_code error;
  json::value body = json::parse(answer.body, error);
  if (error || answer.status != 200) return answer;
  for (json::value& finding : body.at("findings").as_array()) {
    if (const auto start = starts.find(key_of(Row(finding))); start != starts.end())
      finding.as_object()["since"] = start->second;
  }
  return json_answer(body);
}

void inspect_here(const Call& call, const Respond& respond) {
  findings::inspect(call, [reporter = call.services.component<Reporter>(), respond](Answer answer) {
    const ReporterTerm* term = reporter ? reporter->term() : nullptr;
    respond(term ? with_starts(std::move(answer), term->incidents()) : std::move(answer));
  });
}

void inspect_at(NodeNumber node, const Call& call, Respond respond) {
  constexpr std::chrono::seconds kPatience{5};  // An inspection takes at most four.
  NodeRequest request = get_request(call, call.request.path, {{"local", "true"}});
  request.request.headers.emplace_back(kNodeHeader, call.catalog().node_name(node));
  request.request.headers.emplace_back("cache-control", call.request.header("cache-control"));
  // The call lives only until it is answered.
  const auto take = [&call, waiting = std::make_shared<Respond>(std::move(respond))](
                        std::optional<Answer> answer) {
    const Respond then = std::exchange(*waiting, nullptr);
    if (then) answer && answer->status == 200 ? then(std::move(*answer)) : inspect_here(call, then);
  };
  call.services.run_after(kPatience, [take] { take(std::nullopt); });
  call.services.ask_node(node, request, take);
}

// The reporter cannot ask the caller's login backend, so this node asks it about the queues that
// are in trouble. See routing/passed_grants.h.
void collect_grants(const Call& call, const std::function<void()>& then) {
  if (!call.caller.user || !call.caller.user->principal.rights) return then();
  ask_reporter(call.services, true, [&call, then](Row state) {
    std::vector<FindingKey> keys;
    for (const Row& incident : state["open"].items()) keys.push_back(key_of(incident));
    const auto checks = [&call, keys = std::move(keys)] {
      for (const auto& [kind, vhost, name] : keys) {
        if (!vhost.empty() && call.sees(vhost)) call.may_use_queue(vhost, Access::kRead, name);
      }
    };
    call.decide(checks, then);
  });
}

}  // namespace

void current_findings(const Call& call, const Respond& respond) {
  const auto* reporter = call.services.component<Reporter>();
  const auto node = reporter ? reporter->other_reporter() : std::nullopt;
  if (!node || call.request.flag("local")) return inspect_here(call, respond);
  collect_grants(call, [&call, node, respond] { inspect_at(*node, call, respond); });
}

}  // namespace coney::management::alerts
