// Creates and deletes super streams. RabbitMQ's API has only the creation.

#include "broker/access/rules/super_streams.h"

#include <fmt/format.h>

#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/streams/route_list.h"
#include "mgmt-ui/http/routing/call_requester.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"

namespace coney::management {

namespace json = boost::json;

namespace {

using BindingKeys = boost::system::result<std::vector<std::string>, Answer>;
using TopologyAnswers = std::vector<TopologyAnswer>;

// The commands are submitted together, so that the topology commits them together.
// REQUIRES: there is a command.
void submit_together(Call& call, const std::vector<TopologyCommand>& commands,
                     const std::function<void(const TopologyAnswers&)>& then) {
  struct Progress {
    TopologyAnswers answers;
    std::size_t left;
    std::function<void(const TopologyAnswers&)> then;
  };
  const auto all =
      std::make_shared<Progress>(Progress{TopologyAnswers(commands.size()), commands.size(), then});
  for (std::size_t n = 0; n != commands.size(); ++n) {
    call.services.submit_for(call.actor(), commands[n], [all, n](TopologyAnswer answer) {
      all->answers[n] = std::move(answer);
      if (--all->left == 0) all->then(all->answers);
    });
  }
}

Answer outcome_of_all(const TopologyAnswers& answers) {
  const auto failed = std::ranges::find_if(
      answers, [](const TopologyAnswer& each) { return each.error || each.refused; });
  if (failed == answers.end()) return no_content();
  // The topology has RabbitMQ's words for the loss of the majority.
  TopologyAnswer shown = *failed;
  if (shown.error && shown.error->kind == ErrorKind::kNoMajority)
    shown.error->text += "; a majority of the cluster's nodes cannot be reached";
  return refusal_answer(shown);
}

// Deletes what a creation has made, and nothing that another has made meanwhile.
std::vector<TopologyCommand> undoing_of(const std::vector<TopologyCommand>& commands,
                                        const TopologyAnswers& answers) {
  std::vector<TopologyCommand> undoing;
  for (std::size_t n = 0; n != commands.size(); ++n) {
    if (answers[n].error || answers[n].refused || answers[n].existed) continue;
    if (const auto* made = std::get_if<DeclareExchange>(&commands[n]))
      undoing.emplace_back(DeleteExchange{made->record.vhost, made->record.name});
    if (const auto* made = std::get_if<DeclareQueue>(&commands[n]))
      undoing.emplace_back(DeleteQueue{made->record.vhost, made->record.name});
  }
  return undoing;
}

Reply create_or_undo(Call& call, std::vector<TopologyCommand> commands) {
  return Later([&call, commands = std::move(commands)](const Respond& respond) {
    submit_together(call, commands, [&call, commands, respond](const TopologyAnswers& answers) {
      const Answer outcome = outcome_of_all(answers);
      const auto undoing = undoing_of(commands, answers);
      if (outcome.status == 204 || undoing.empty()) return respond(outcome);
      submit_together(call, undoing,
                      [outcome, respond](const TopologyAnswers&) { respond(outcome); });
    });
  });
}

std::optional<Answer> check_count_of(const Call& call, std::string_view what, std::int64_t count) {
  if (count < 1) return bad_request(json::string(fmt::format("{} must be greater than 0", what)));
  if (!check_partition_count(call.config(), static_cast<std::uint64_t>(count))) return std::nullopt;
  return bad_request(
      json::string(fmt::format("{} must not exceed {}", what,
                               call.config().stream.max_super_stream_partitions.value_or(0))));
}

BindingKeys keys_of_partitions(const Call& call, JsonBody& body) {
  // A configuration without a limit must not let a few bytes of a request use up the memory.
  constexpr std::int64_t kMostEver = 100'000;
  const std::int64_t count = body.integer("partitions");
  if (body.faults().any()) return bad_request("The partitions must be a number");
  if (auto refusal = check_count_of(call, "The partition number", count)) return *refusal;
  if (count > kMostEver) return bad_request("The partition number must not exceed 100000");
  return numbered_binding_keys(static_cast<std::size_t>(count));
}

BindingKeys read_binding_keys(const Call& call, JsonBody& body) {
  if (body.has("partitions") == body.has("binding-keys")) {
    return bad_request(body.has("partitions") ? "Specify partitions or binding keys, not both"
                                              : "Must specify partitions or binding keys");
  }
  if (body.has("partitions")) return keys_of_partitions(call, body);
  auto keys = body.optional_words("binding-keys").value_or(std::vector<std::string>());
  if (body.faults().any()) return bad_request(body.faults());
  if (auto refusal = check_count_of(call, "The number of binding keys", std::ssize(keys)))
    return *refusal;
  return keys;
}

StreamOptions read_stream_options(JsonBody& body) {
  body.table("arguments");  // This reports a value that is no table.
  const json::value* given = body.find("arguments");
  StreamOptions options;
  if (!given || !given->is_object()) return options;
  for (const auto& [key, value] : given->get_object()) {
    options.emplace_back(
        key, value.is_string() ? std::string(value.get_string()) : json::serialize(value));
  }
  return options;
}

// RabbitMQ's own test of this route sends stream-max-segment-size, which has no effect there
// either.
std::optional<Answer> check_option_names(const StreamOptions& options) {
  for (const auto& [key, value] : options) {
    if (is_stream_option(key) || key == "stream-max-segment-size") continue;
    const bool has_prefix = key.starts_with("x-") && is_stream_option(key.substr(2));
    return bad_request(json::string(
        fmt::format("Unknown argument '{}'{}", key, has_prefix ? "; leave out its x-" : "")));
  }
  return std::nullopt;
}

Reply put_super_stream(Call& call) {
  if (!call.vhost()) return not_found("vhost_not_found");
  const std::string &vhost = call.name("vhost"), &name = call.name("name");
  if (!call.may_use_exchange(vhost, Access::kConfigure, name)) return access_refused();
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  auto keys = read_binding_keys(call, *body);
  if (!keys) return keys.error();
  StreamOptions options = read_stream_options(*body);
  if (auto refusal = check_option_names(options)) return std::move(*refusal);
  SuperStream stream = super_stream_of(vhost, name, std::move(*keys), std::move(options));
  if (auto refusal = check_node_in_body(call, *body)) return std::move(*refusal);
  CallRequester requester(call);
  if (auto error = check_new_super_stream(requester, stream)) return error_answer(*error);
  if (auto error = check_names_are_free(*call.vhost(), stream)) return error_answer(*error);
  return create_or_undo(call,
                        creation_commands(stream, call.caller.name, call.services.shard_for(name)));
}

Reply delete_super_stream(Call& call) {
  if (!call.vhost()) return no_such_object();
  CallRequester requester(call);
  if (auto error = check_super_stream_deletion(requester, call.name("vhost"), call.name("name")))
    return error_answer(*error);
  const Exchange& exchange = *call.vhost()->find_exchange(call.name("name"));
  return Later([&call, all = deletion_commands(*call.vhost(), exchange)](const Respond& respond) {
    submit_together(call, all,
                    [respond](const TopologyAnswers& done) { respond(outcome_of_all(done)); });
  });
}

}  // namespace

void add_super_streams(RouteTable& table) {
  table.add("/api/stream/super-streams/{vhost}/{name}",
            {at_node(node_in_body, checked_first(put(Need::kManagement, put_super_stream)))});
  table.add("/api/coney/super-streams/{vhost}/{name}",
            {del(Need::kManagement, delete_super_stream)});
}

}  // namespace coney::management
