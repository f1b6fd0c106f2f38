#include "mgmt-ui/features/messages/browse/browsed_rows.h"

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/messages/browse/message_cursor.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/views/stats/client_name.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::uint64_t kUsualRows = 50, kMostRows = 500;
constexpr std::uint64_t kUsualBytes = 50'000, kMostBytes = std::uint64_t{16} << 20;

std::string_view state_text(MessageState state) {
  switch (state) {
    case MessageState::kReady:
      return "ready";
    case MessageState::kUnacked:
      return "unacked";
    case MessageState::kDelayed:
      return "delayed";
    case MessageState::kDead:
      return "dead";
  }
  return "ready";
}

}  // namespace

BrowsedRows::BrowsedRows(const Call& call, std::uint64_t most_bytes, Faults& faults)
    : call_(call),
      most_bytes_(most_bytes),
      most_rows_(read_number(call.request, "limit", kUsualRows, 1, kMostRows, faults)),
      truncate_(read_number(call.request, "truncate", kUsualBytes, 0, kMostBytes, faults)) {
  const std::string_view encoding = call.request.parameter("encoding").value_or("auto");
  base64_ = encoding == "base64";
  if (encoding != "auto" && !base64_) faults.report("/encoding", "must be auto or base64");
}

json::object& BrowsedRows::add(QueueId queue, const BrowsedMessage& each) {
  const Message& message = *each.message;
  json::object row = message_to_json(message, base64_, truncate_);
  bytes_ += std::min(message.body().size(), truncate_) + message.header().size() + added_bytes(row);
  row["cursor"] = cursor_text(each.place);
  row["lane"] = each.place.level;
  row["position"] = each.place.position;
  row["state"] = state_text(each.state);
  row["redelivered"] = each.facts.redelivered;
  row["delivery_count"] = each.facts.counts.returned;
  row["acquired_count"] = each.facts.counts.acquired;
  row["on_disk"] = each.on_disk;
  row["age"] =
      each.age.most ? json::value(static_cast<double>(each.age.least) / 1000) : json::value();
  if (each.consumer) row["consumer"] = consumer(queue, *each.consumer);
  return rows_.emplace_back(std::move(row)).as_object();
}

// A consumer that was cancelled still has what it has not settled, but no tag any more.
json::object BrowsedRows::consumer(QueueId queue, const ConsumerKey& key) {
  const StatsTables& tables = call_.services.statistics().tables();
  if (std::exchange(queue_of_tags_, queue) != queue) {
    tags_.clear();
    for (const ConsumerStats& one : tables.consumers_of(queue)) {
      tags_.emplace(one.key, one.facts->tag);
    }
  }
  const auto tag = tags_.find(key);
  const ConnectionStats* connection = tables.find(key.connection);
  json::object shown;
  shown["consumer_tag"] = tag == tags_.end() ? json::value() : json::value(json_text(tag->second));
  shown["connection"] = connection ? json::value(connection->facts->name) : json::value();
  shown["channel"] =
      connection ? json::value(channel_name(*connection, key.channel)) : json::value();
  return shown;
}

}  // namespace coney::management
