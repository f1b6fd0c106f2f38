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

Answer outcome_of_all(const TopologyAnswer& answer) {
  if (!answer.error && !answer.refused)
    return answer.existed ? bad_request("The exchange or a partition exists already")
                          : no_content();
  // The topology has RabbitMQ's words for the loss of the majority.
  TopologyAnswer shown = answer;
  if (shown.error && shown.error->kind == ErrorKind::kNoMajority)
    shown.error->text += "; a majority of the cluster's nodes cannot be reached";
  return refusal_answer(shown);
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
  return submit(call, creation_commands(stream, call.caller.name, call.services.shard_for(name)),
                outcome_of_all);
}

Reply delete_super_stream(Call& call) {
  if (!call.vhost()) return no_such_object();
  CallRequester requester(call);
  if (auto error = check_super_stream_deletion(requester, call.name("vhost"), call.name("name")))
    return error_answer(*error);
  const Exchange& exchange = *call.vhost()->find_exchange(call.name("name"));
  return submit(call, deletion_commands(*call.vhost(), exchange), outcome_of_all);
}

}  // namespace

void add_super_streams(RouteTable& table) {
  table.add("/api/stream/super-streams/{vhost}/{name}",
            {at_node(node_in_body, checked_first(put(Need::kManagement, put_super_stream)))});
  table.add("/api/coney/super-streams/{vhost}/{name}",
            {del(Need::kManagement, delete_super_stream)});
}

}  // namespace coney::management
