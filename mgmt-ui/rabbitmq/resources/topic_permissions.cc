#include <algorithm>
#include <boost/json.hpp>
#include <tuple>

#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/http/listing/record_rows.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/invalid_pattern.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"

namespace coney::management {

namespace json = boost::json;

namespace {

Reply list_all_topic_permissions(Call& call) {
  std::vector<std::shared_ptr<const TopicPermissionRecord>> records;
  for (const User* user : call.directory.users()) {
    for (const auto& [vhost, by_exchange] : user->topic_permissions) {
      for (const auto& [exchange, permissions] : by_exchange) {
        records.push_back(permissions.record);
      }
    }
  }
  std::ranges::sort(records, {},
                    [](const auto& one) { return std::tie(one->vhost, one->user, one->exchange); });
  return list_records(call.request, std::move(records), topic_permission_row,
                      &TopicPermissionRecord::user);
}

std::vector<json::object> rows_of_path(const Call& call) {
  std::vector<json::object> rows;
  if (const User* user = call.directory.find_user(call.name("user"))) {
    add_topic_permission_rows(*user, call.name("vhost"), rows);
  }
  return rows;
}

Reply show_topic_permissions(Call& call) {
  auto rows = rows_of_path(call);
  if (rows.empty()) return no_such_object();
  return list(call.request, ReadyRows(std::move(rows), "exchange"));
}

Answer answer_to_topic_put(const TopologyAnswer& answer) {
  if (!answer.refused) return answer.error ? refusal_answer(answer) : put_answer(answer.existed);
  using Kind = Refusal::Kind;
  const Refusal& refusal = *answer.refused;
  if (refusal.kind == Kind::kNoVhost || refusal.kind == Kind::kNoUser) {
    return bad_request("vhost_or_user_not_found");
  }
  if (refusal.kind == Kind::kInvalidPattern) {
    return invalid_pattern(json::string(refusal.subject), refusal);
  }
  return refusal_answer(answer);
}

Reply put_topic_permissions(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  TopicPermissionRecord record{.user = call.name("user"), .vhost = call.name("vhost")};
  record.exchange = body->text("exchange");
  record.write = body->text("write");
  record.read = body->text("read");
  if (body->faults().any()) return bad_request(body->faults());
  return submit(call, SetTopicPermissions{std::move(record)}, answer_to_topic_put);
}

// No exchange: of every one.
Reply clear(Call& call, std::optional<std::string_view> exchange) {
  if (rows_of_path(call).empty()) return no_such_object();
  return carry_out(call,
                   ClearTopicPermissions{call.name("user"), call.name("vhost"),
                                         std::optional<std::string>(exchange)},
                   [](const TopologyAnswer&) { return no_content(); });
}

// Of every exchange, or of the one that the query names.
Reply delete_topic_permissions(Call& call) {
  return clear(call, call.request.parameter("exchange"));
}

Reply delete_permissions_of_exchange(Call& call) {
  return clear(call, exchange_name(call.name("exchange")));
}

}  // namespace

void add_topic_permissions(RouteTable& table) {
  table.add("/api/topic-permissions", {get(Need::kAdministrator, list_all_topic_permissions)});
  table.add("/api/topic-permissions/{vhost}/{user}",
            {get(Need::kAdministrator, show_topic_permissions),
             put(Need::kAdministrator, put_topic_permissions),
             del(Need::kAdministrator, delete_topic_permissions)});
  // As with RabbitMQ, the exchange counts for DELETE alone.
  table.add("/api/topic-permissions/{vhost}/{user}/{exchange}",
            {get(Need::kAdministrator, show_topic_permissions),
             put(Need::kAdministrator, put_topic_permissions),
             del(Need::kAdministrator, delete_permissions_of_exchange)});
}

}  // namespace coney::management
