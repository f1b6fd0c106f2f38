#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "mgmt-ui/cli/command/columns.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/command/pid.h"
#include "mgmt-ui/cli/command/stream_actions.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "mgmt-ui/cli/erlang/environment_key.h"
#include "mgmt-ui/cli/erlang/term.h"

// There is no Erlang here. What test rigs change on a node by `eval` is done all the same; an
// expression with anything else in it does nothing.

namespace coney::cli::eval {

namespace json = boost::json;

namespace {

using Kind = Term::Kind;

struct Function {
  std::string_view module, name;
  std::size_t least_arguments, most_arguments;
  Result<Term> (*call)(Context& context, const std::vector<Term>& arguments);
};

Failure refused(const std::string& text) {
  return error(ExitCode::kUnavailable, text);
}

// Erlang's word for arguments that a function does not take.
Failure bad_argument(std::string_view function, const std::vector<Term>& arguments) {
  std::string given;
  for (const Term& argument : arguments) given += (given.empty() ? "" : ", ") + to_text(argument);
  return refused(fmt::format("badarg: {} does not accept the arguments ({})", function, given));
}

// ---- the application's environment ----

constexpr std::string_view kTick = "channel_tick_interval";  // deadlines need no ticks here

std::string known_keys() {
  std::string names;
  for (const EnvironmentKey& key : environment_keys()) {
    names.append(names.empty() ? "" : ", ").append(key.name);
  }
  return names;
}

Failure unknown_key(const Term& key) {
  return refused(fmt::format(
      "the setting {} cannot be read or changed on a running node; the supported settings are {}",
      to_text(key), known_keys()));
}

Result<Term> set_env(Context& context, const std::vector<Term>& arguments) {
  if (arguments[0] != atom("rabbit")) return bad_argument("application:set_env", arguments);
  if (arguments[1] == atom(kTick)) return atom("ok");
  const EnvironmentKey* key = find_environment_key(arguments[1].text);
  if (!key) return unknown_key(arguments[1]);
  auto setting = key->to_setting(arguments[2]);
  if (!setting) return bad_argument("application:set_env", arguments);
  auto set = context.node.put("/api/coney/settings", json::object{{key->name, *setting}});
  if (!set) return set.error();
  return atom("ok");
}

Result<Term> get_env(Context& context, const std::vector<Term>& arguments) {
  if (arguments[0] != atom("rabbit")) return bad_argument("application:get_env", arguments);
  // Puppet needs a path as a fact on every run. Coney loads nothing from RabbitMQ's default one.
  if (arguments[1] == atom("plugins_dir")) {
    const Term path{.kind = Kind::kString, .text = "/usr/lib/rabbitmq/plugins"};
    return arguments.size() == 3 ? path : tuple({atom("ok"), path});
  }
  const EnvironmentKey* key = find_environment_key(arguments[1].text);
  if (!key) return unknown_key(arguments[1]);
  auto settings = context.node.get("/api/coney/settings");
  if (!settings) return settings.error();
  Term value = key->to_term(settings->as_object().at(key->name));
  if (arguments.size() == 3) return value;  // with a default, which is not needed
  return tuple({atom("ok"), std::move(value)});
}

// ---- alarms ----

// The path of {resource_limit, memory | disk, Node}.
std::optional<std::string> alarm_path(const Term& alarm) {
  if (alarm.kind != Kind::kTuple || alarm.elements.size() != 3) return std::nullopt;
  const Term& resource = alarm.elements[1];
  if (alarm.elements[0] != atom("resource_limit")) return std::nullopt;
  if (resource != atom("memory") && resource != atom("disk")) return std::nullopt;
  return "/api/coney/alarms/" + resource.text;
}

// {{resource_limit, memory, node()}, []}
Result<Term> set_alarm(Context& context, const std::vector<Term>& arguments) {
  const Term& alarm = arguments[0];
  const bool is_pair = alarm.kind == Kind::kTuple && alarm.elements.size() == 2;
  const auto path = is_pair ? alarm_path(alarm.elements[0]) : std::nullopt;
  if (!path) return bad_argument("rabbit_alarm:set_alarm", arguments);
  auto set = context.node.put(*path, json::object());
  if (!set) return set.error();
  return atom("ok");
}

Result<Term> clear_alarm(Context& context, const std::vector<Term>& arguments) {
  const auto path = alarm_path(arguments[0]);
  if (!path) return bad_argument("rabbit_alarm:clear_alarm", arguments);
  auto removed = context.node.remove(*path);
  if (!removed) return removed.error();
  return atom("ok");
}

Result<Term> get_alarms(Context& context, const std::vector<Term>&) {
  auto self = context.node.get("/api/coney/node");
  if (!self) return self.error();
  const json::object& node = self->as_object();
  Term alarms = list({});
  for (const char* resource : {"memory", "disk"}) {
    const bool memory = std::string_view(resource) == "memory";
    if (node.at(memory ? "mem_alarm" : "disk_free_alarm") != true) continue;
    alarms.elements.push_back(tuple(
        {tuple({atom("resource_limit"), atom(resource), atom(node_name(context))}), list({})}));
  }
  return alarms;
}

Result<Term> node(Context& context, const std::vector<Term>&) {
  return atom(node_name(context));
}

// The startup probe of RabbitMQ's cluster operator.
Result<Term> reached_target_size(Context& context, const std::vector<Term>&) {
  auto self = context.node.get("/api/coney/node");
  if (!self) return self.error();
  return atom(self->as_object()["reached_target_cluster_size"] == true ? "true" : "false");
}

// ---- what configuration management asks ----

Result<Term> check_login(Context& context, const std::vector<Term>& arguments) {
  const Term &user = arguments[0], &password = arguments[1];
  if (user.kind != Kind::kBinary || password.kind != Kind::kBinary) {
    return refused("badarg: the user and the password must be binaries");
  }
  auto reply = context.node.post("/api/coney/authenticate",
                                 json::object{{"user", user.text}, {"password", password.text}});
  if (!reply) return reply.error();
  json::object& login = reply->as_object();
  if (login["authenticated"] != true) {
    const Term reason{.kind = Kind::kString, .text = "user '~ts' - invalid credentials"};
    return tuple({atom("refused"), user, reason, list({user})});
  }
  Term tags = list({});
  if (const json::array* names = login["tags"].if_array()) {
    for (const json::value& name : *names) tags.elements.push_back(atom(name.as_string()));
  }
  return tuple({atom("ok"), tuple({atom("user"), user, std::move(tags), list({})})});
}

Result<Term> cluster_name(Context& context, const std::vector<Term>&) {
  const auto cluster = context.node.get("/api/cluster-name");
  if (!cluster) return cluster.error();
  return binary(text_at(cluster->as_object(), "name"));
}

template <bool only_running>
Result<Term> cluster_nodes(Context& context, const std::vector<Term>&) {
  const auto rows = context.node.list("/api/nodes?columns=name,running");
  if (!rows) return rows.error();
  Term names = list({});
  for (const json::object& row : *rows) {
    if (only_running && field_at(row, "running") != true) continue;
    names.elements.push_back(atom(text_at(row, "name")));
  }
  return names;
}

Result<Term> other_nodes(Context& context, const std::vector<Term>& arguments) {
  auto names = cluster_nodes<true>(context, arguments);
  if (names) std::erase(names->elements, atom(node_name(context)));
  return names;
}

// A feature that Coney does not have is not permitted.
Result<Term> is_permitted(Context& context, const std::vector<Term>& arguments) {
  if (arguments[0].kind != Kind::kAtom)
    return bad_argument("rabbit_deprecated_features:is_permitted", arguments);
  const auto rows = context.node.list("/api/deprecated-features");
  if (!rows) return rows.error();
  const bool permits = std::ranges::any_of(*rows, [&arguments](const json::object& row) {
    return text_at(row, "name") == arguments[0].text && text_at(row, "state") == "permitted";
  });
  return atom(permits ? "true" : "false");
}

Result<Term> is_running(Context& context, const std::vector<Term>&) {
  const auto self = context.node.get("/api/coney/node");
  if (!self) return self.error();
  return atom(text_at(self->as_object(), "state") == "running" ? "true" : "false");
}

// ---- what the test suites of stream clients disturb ----

// Closes the stream connections to which their clients have given this name.
Result<Term> kill_connection(Context& context, const std::vector<Term>& arguments) {
  if (arguments[0].kind != Kind::kString && arguments[0].kind != Kind::kBinary)
    return bad_argument("rabbit_stream:kill_connection", arguments);
  const auto rows = context.node.list("/api/stream/connections?columns=name,user_provided_name");
  if (!rows) return rows.error();
  for (const json::object& row : *rows) {
    if (field_at(row, "user_provided_name") != json::string(arguments[0].text)) continue;
    const auto closed = context.node.remove(api_path({"connections", text_at(row, "name")}));
    if (!closed) return closed.error();
  }
  return atom("ok");
}

// In place of a process, the leader is {stream_leader, Vhost, Name}.
Result<Term> lookup_leader(Context& context, const std::vector<Term>& arguments) {
  if (arguments[0].kind != Kind::kBinary || arguments[1].kind != Kind::kBinary)
    return bad_argument("rabbit_stream_manager:lookup_leader", arguments);
  const auto queue = context.node.find(api_path({"queues", arguments[0].text, arguments[1].text}));
  if (!queue) return queue.error();
  if (!queue->is_object() || text_at(queue->get_object(), "type") != "stream")
    return tuple({atom("error"), atom("not_found")});
  return tuple({atom("ok"), tuple({atom("stream_leader"), arguments[0], arguments[1]})});
}

// In place of a process, the result is the text.
Result<Term> string_to_pid(Context& /*context*/, const std::vector<Term>& arguments) {
  if (!is_pid(arguments[0].text)) return bad_argument("rabbit_misc:string_to_pid", arguments);
  return arguments[0];
}

Result<Term> end_connection(Context& context, const std::string& pid) {
  const auto rows = context.node.list("/api/connections?columns=name,node");
  if (!rows) return rows.error();
  for (const json::object& row : *rows) {
    if (pid_of(text_at(row, "node"), text_at(row, "name")) != pid) continue;
    const auto closed = context.node.remove(api_path({"connections", text_at(row, "name")}));
    if (!closed) return closed.error();
  }
  return atom("true");
}

template <bool kDrains>
Result<Term> maintain(Context& context, const std::vector<Term>& /*arguments*/) {
  const auto done = context.node.post(kDrains ? "/api/coney/drain" : "/api/coney/revive",
                                      json::object{{"node", node_name(context)}});
  if (!done) return done.error();
  return atom("ok");
}

// RabbitMQ restarts a stream whose leader has ended.
Result<Term> end_process(Context& context, const std::vector<Term>& arguments) {
  if (is_pid(arguments[0].text)) return end_connection(context, arguments[0].text);
  const std::vector<Term>& leader = arguments[0].elements;
  if (leader.size() != 3 || leader[0] != atom("stream_leader"))
    return bad_argument("exit", arguments);
  const auto done = restart_subscriptions(context, leader[1].text, leader[2].text);
  if (!done) return done.error();
  return atom("true");
}

// ---- what is done with a value ----

Result<Term> list_to_binary(Context&, const std::vector<Term>& arguments) {
  if (arguments[0].kind != Kind::kString) return bad_argument("list_to_binary", arguments);
  return binary(arguments[0].text);
}

Result<Term> length(Context&, const std::vector<Term>& arguments) {
  if (arguments[0].kind != Kind::kList) return bad_argument("length", arguments);
  return integer(static_cast<std::int64_t>(arguments[0].elements.size()));
}

Result<Term> element(Context&, const std::vector<Term>& arguments) {
  const Term &place = arguments[0], &from = arguments[1];
  if (place.kind != Kind::kInteger || from.kind != Kind::kTuple || place.integer < 1 ||
      static_cast<std::uint64_t>(place.integer) > from.elements.size()) {
    return bad_argument("element", arguments);
  }
  return from.elements[static_cast<std::size_t>(place.integer - 1)];
}

Result<Term> member(Context&, const std::vector<Term>& arguments) {
  if (arguments[1].kind != Kind::kList) return bad_argument("lists:member", arguments);
  const auto& all = arguments[1].elements;
  return atom(std::ranges::find(all, arguments[0]) == all.end() ? "false" : "true");
}

constexpr Function kFunctions[] = {
    {"", "node", 0, 0, node},
    {"erlang", "node", 0, 0, node},
    {"", "nodes", 0, 0, other_nodes},
    {"", "length", 1, 1, length},
    {"", "element", 2, 2, element},
    {"", "list_to_binary", 1, 1, list_to_binary},
    {"erlang", "list_to_binary", 1, 1, list_to_binary},
    {"lists", "member", 2, 2, member},
    {"application", "get_env", 2, 3, get_env},
    {"application", "set_env", 3, 4, set_env},
    {"rabbit_alarm", "set_alarm", 1, 1, set_alarm},
    {"rabbit_alarm", "clear_alarm", 1, 1, clear_alarm},
    {"rabbit_alarm", "get_alarms", 0, 0, get_alarms},
    {"rabbit_nodes", "reached_target_cluster_size", 0, 0, reached_target_size},
    {"rabbit_nodes", "cluster_name", 0, 0, cluster_name},
    {"rabbit_nodes", "list_members", 0, 0, cluster_nodes<false>},
    {"rabbit_nodes", "list_running", 0, 0, cluster_nodes<true>},
    {"rabbit_nodes", "all_running", 0, 0, cluster_nodes<true>},
    {"rabbit_deprecated_features", "is_permitted", 1, 1, is_permitted},
    {"rabbit", "is_running", 0, 0, is_running},
    {"rabbit_access_control", "check_user_pass_login", 2, 2, check_login},
    {"rabbit_stream", "kill_connection", 1, 1, kill_connection},
    {"rabbit_stream_manager", "lookup_leader", 2, 2, lookup_leader},
    {"", "exit", 2, 2, end_process},
    {"rabbit_misc", "string_to_pid", 1, 1, string_to_pid},
    {"rabbit_maintenance", "drain", 0, 0, maintain<true>},
    {"rabbit_maintenance", "revive", 0, 0, maintain<false>},
};

std::string known_functions() {
  std::string names;
  for (const Function& function : kFunctions) {
    names += fmt::format("{}{}{}{}", names.empty() ? "" : ", ", function.module,
                         function.module.empty() ? "" : ":", function.name);
  }
  return names;
}

// Null: there is no such function.
const Function* find_function(const Term& call) {
  const auto found = std::ranges::find_if(kFunctions, [&](const Function& function) {
    return function.module == call.module && function.name == call.text &&
           call.elements.size() >= function.least_arguments &&
           call.elements.size() <= function.most_arguments;
  });
  return found == std::end(kFunctions) ? nullptr : &*found;
}

// ---- evaluation ----

// The first call of something that is not there; null: none.
const Term* unknown_call(const Term& term) {
  if (term.kind == Kind::kCall && !find_function(term)) return &term;
  for (const Term& element : term.elements) {
    if (const Term* unknown = unknown_call(element)) return unknown;
  }
  return nullptr;
}

Result<Term> add(const Term& sum) {
  const Term &left = sum.elements[0], &right = sum.elements[1];
  if (left.kind != Kind::kInteger || right.kind != Kind::kInteger) {
    return refused("badarith: arithmetic is supported only on integers");
  }
  std::int64_t result = 0;
  bool overflow = false;
  if (sum.text == "+") overflow = __builtin_add_overflow(left.integer, right.integer, &result);
  if (sum.text == "-") overflow = __builtin_sub_overflow(left.integer, right.integer, &result);
  if (sum.text == "*") overflow = __builtin_mul_overflow(left.integer, right.integer, &result);
  if (overflow) return refused("badarith: the number is too large");
  return integer(result);
}

// Expressions one after the other, with the variables that those before have given a value.
class Evaluation {
 public:
  explicit Evaluation(Context& context) : context_(context) {}

  Result<Term> value_of(Term term) {
    if (term.kind == Kind::kVariable) return variable(term.text);
    if (term.kind == Kind::kMatch) return match(term);
    if (term.kind == Kind::kCase) return choose(term);
    for (Term& element : term.elements) {
      auto value = value_of(std::move(element));
      if (!value) return value;
      element = std::move(*value);
    }
    if (term.kind == Kind::kSum) return add(term);
    if (term.kind == Kind::kCall) return find_function(term)->call(context_, term.elements);
    return term;
  }

 private:
  Result<Term> variable(const std::string& name) const {
    const auto found = variables_.find(name);
    if (found == variables_.end()) return refused(fmt::format("variable {} is unbound", name));
    return found->second;
  }

  Result<Term> match(const Term& term) {
    auto value = value_of(term.elements[1]);
    if (value && !fits(term.elements[0], *value)) {
      return refused(fmt::format("badmatch: {} does not match {}", to_text(*value),
                                 to_text(term.elements[0])));
    }
    return value;
  }

  Result<Term> choose(const Term& choice) {
    auto subject = value_of(choice.elements[0]);
    if (!subject) return subject;
    for (const Term& clause : std::span(choice.elements).subspan(1)) {
      const auto before = variables_;
      if (fits(clause.elements[0], *subject)) return value_of(clause.elements[1]);
      variables_ = before;
    }
    return refused(fmt::format("case_clause: no clause matches {}", to_text(*subject)));
  }

  // Gives the pattern's new variables their values.
  bool fits(const Term& pattern, const Term& value) {
    if (pattern.kind == Kind::kVariable) {
      return pattern.text == "_" ||
             variables_.try_emplace(pattern.text, value).first->second == value;
    }
    if (pattern.kind != value.kind || pattern.elements.size() != value.elements.size())
      return false;
    if (pattern.elements.empty()) return pattern == value;
    return std::ranges::equal(pattern.elements, value.elements,
                              [this](const Term& a, const Term& b) { return fits(a, b); });
  }

  Context& context_;
  std::map<std::string, Term> variables_;
};

Outcome eval(Context& context) {
  auto parsed = parse_expressions(context.argument(0));
  if (const auto* fault = std::get_if<SyntaxFault>(&parsed)) {
    return Failure{ExitCode::kUsage, fmt::format("Evaluation failed: syntax error at character {}: "
                                                 "{}",
                                                 fault->position + 1, fault->what)};
  }
  auto& expressions = std::get<std::vector<Term>>(parsed);
  for (const Term& expression : expressions) {
    if (const Term* unknown = unknown_call(expression)) {
      return refused(
          fmt::format("{} is not supported: Coney is not written in Erlang, and eval supports only "
                      "{}. Nothing was evaluated. See '{} help' for an equivalent command.",
                      to_text(*unknown), known_functions(), context.program));
    }
  }
  Evaluation evaluation(context);
  Term last;
  for (Term& expression : expressions) {
    auto value = evaluation.value_of(std::move(expression));
    if (!value) return value.error();
    last = std::move(*value);
  }
  return Message{to_text(last)};
}

constexpr Command kCommands[] = {
    {.name = "eval",
     .usage = "<expression>",
     .help = "Evaluates the few Erlang expressions that test suites and deployment tools send",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = eval},
};

}  // namespace

}  // namespace coney::cli::eval

std::span<const coney::cli::Command> coney::cli::eval_commands() {
  return eval::kCommands;
}
