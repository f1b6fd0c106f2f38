#include <fmt/format.h>

#include "mgmt-ui/cli/command/user_lookup.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::logins {

namespace json = boost::json;

namespace {

constexpr Option kExplainOptions[] = {
    {"queue", 0, Option::Kind::kText},       {"exchange", 0, Option::Kind::kText},
    {"routing-key", 0, Option::Kind::kText}, {"permission", 0, Option::Kind::kText},
    {"address", 0, Option::Kind::kText},     {"http-api", 0, Option::Kind::kFlag},
    {"no-password", 0, Option::Kind::kFlag}};

json::object row_of(const json::value& step, const json::value& check) {
  return {{"backend", step.at("backend")},
          {"check", check},
          {"outcome", step.at("outcome")},
          {"reason", step.at("reason")}};
}

Table table_of(const json::object& explained) {
  Table table{.columns = {"backend", "check", "outcome", "reason"}, .rows = {}};
  for (const json::value& step : explained.at("steps").as_array())
    table.rows.push_back(row_of(step, step.at("role")));
  if (!explained.at("accepted").as_bool()) return table;
  const std::string user = fmt::format(
      "the user is {}, with the tags {}{}", json::serialize(explained.at("user")),
      json::serialize(explained.at("tags")),
      explained.at("loopback_only").as_bool() ? ", and may only connect from localhost" : "");
  table.rows.push_back(
      {{"backend", ""}, {"check", "result"}, {"outcome", "allowed"}, {"reason", user}});
  for (const json::value& check : explained.at("checks").as_array())
    table.rows.push_back(row_of(check, check.at("operation")));
  return table;
}

Outcome explain_login(Context& context) {
  const Arguments& given = context.arguments;
  json::object body{{"user", context.argument(0)},
                    {"vhost", context.vhost()},
                    {"http_api", given.has("http-api")}};
  if (!given.has("no-password")) {
    const auto password = password_of(context);
    if (!password) return password.error();
    body["password"] = *password;
  }
  for (const char* name : {"queue", "exchange", "permission", "address"}) {
    if (given.has(name)) body[name] = *given.text(name);
  }
  if (given.has("routing-key")) body["routing_key"] = *given.text("routing-key");
  auto explained = context.node.post("/api/coney/login/explain", body);
  if (!explained) return explained.error();
  return table_of(explained->as_object());
}

Outcome clear_cache(Context& context) {
  auto cleared = context.node.remove("/api/coney/login/cache");
  if (!cleared) return cleared.error();
  return Done{};
}

std::string announce_explain(const Context& context) {
  return fmt::format("Trying a login of user \"{}\" ...", context.argument(0));
}
std::string announce_clear(const Context& /*context*/) {
  return "Will clear the cache of the login backends on all nodes ...";
}

constexpr Command kCommands[] = {
    {.name = "clear_auth_backend_cache",
     .usage = "",
     .help = "Forgets the cached answers of the login backends, on all nodes",
     .run = clear_cache,
     .announce = announce_clear},
    {.name = "explain_login",
     .usage = "[--vhost <vhost>] <username> [<password> | --no-password] [--queue <name>] "
              "[--exchange <name> [--routing-key <key>]] [--permission configure|write|read] "
              "[--address <ip>] [--http-api]",
     .help =
         "Shows which backend accepts or refuses a login, and what grants or denies an operation",
     .min_arguments = 1,
     .max_arguments = 2,
     .run = explain_login,
     .announce = announce_explain,
     .options = kExplainOptions},
};

}  // namespace

}  // namespace coney::cli::logins

std::span<const coney::cli::Command> coney::cli::login_commands() {
  return logins::kCommands;
}
