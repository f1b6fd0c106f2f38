#include <boost/json.hpp>

#include "broker/access/rules/publish_rules.h"
#include "broker/model/message/cc_header.h"
#include "broker/shard/mail.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/base/http/base64.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/features/messages/browse/publishing.h"
#include "mgmt-ui/features/messages/route_list.h"
#include "mgmt-ui/features/messages/watch/watches.h"
#include "mgmt-ui/http/routing/call_requester.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"

// Publishing one message: routed here, on the management's own copy of the bindings, and handed to
// the queues' shards. Answered when it is as safe as a confirm would say. For trying things out,
// not for traffic.

namespace coney::management {

namespace json = boost::json;

namespace {

// A message of the configured size in base64, with its properties.
constexpr std::size_t kMaxPublish = std::size_t{192} << 20;

struct Publication {
  std::string routing_key;
  std::string payload;
  json::object properties;
};

std::string payload_of(JsonBody& body) {
  const std::string text = body.text("payload");
  const std::string encoding = body.text("payload_encoding");
  if (body.faults().any() || encoding == "string") return text;
  if (encoding != "base64") {
    body.faults().report("/payload_encoding", json::array{"unsupported_encoding", encoding});
    return {};
  }
  auto decoded = decode_base64(text);
  if (!decoded) body.faults().report("/payload", json::array{"not_base64", text});
  return std::move(decoded).value_or("");
}

Publication read_publication(JsonBody& body) {
  Publication wanted;
  wanted.routing_key = body.text("routing_key");
  if (wanted.routing_key.size() > 255) {
    body.faults().report("/routing_key", json::array{"too_long", "routing_key"});
  }
  const json::value& properties = body.any("properties");
  if (properties.is_object()) wanted.properties = properties.get_object();
  wanted.payload = payload_of(body);
  return wanted;
}

// RabbitMQ's answer quotes the channel.close that an AMQP client would get.
Answer refused(const ProtocolError& error) {
  return bad_request(
      json::string(std::to_string(static_cast<int>(error.code)) + " " + whole_reply_text(error)));
}

}  // namespace

std::optional<Answer> check_publish(const Call& call, const Exchange& exchange,
                                    std::span<const std::string_view> keys) {
  const ExchangeRecord& record = *exchange.record;
  if (!call.may_use(record.vhost)) return access_refused();
  CallRequester requester(call);
  MaybeError error = check_publish_to(requester, record.vhost, record.name, &record);
  if (!error) error = check_routing_keys(requester, record, keys);
  return error ? std::optional(refused(*error)) : std::nullopt;
}

namespace {

MessageRef make_message(const ExchangeRecord& exchange, const Publication& wanted,
                        amqp::PropertyList list) {
  std::string headers, blind_copies;
  if (list.headers) {
    blind_copies = find_blind_copies(*list.headers);
    headers = without_bcc(*list.headers);
    list.headers = headers;
  }
  std::string header;
  amqp::encode_content_header(header, wanted.payload.size(), list);
  MessageBuilder builder(exchange.name, wanted.routing_key, header, wanted.payload.size(),
                         list.delivery_mode == 2, blind_copies);
  builder.append(wanted.payload);
  return builder.finish();
}

// Answers when all queues have answered. As with RabbitMQ, what one of them refused was not routed.
class Arrival {
 public:
  Arrival(std::size_t queues, Respond respond) : left_(queues), respond_(std::move(respond)) {}
  void take(const PublishAnswer& answer) {
    // A queue that went meanwhile has taken the message as well as one that goes right after.
    taken_ = taken_ && (answer.gone || answer.taken != 0);
    if (--left_ == 0) respond_(json_answer(json::object{{"routed", taken_}}));
  }

 private:
  std::size_t left_;
  bool taken_ = true;
  const Respond respond_;
};

Reply send(Call& call, const Vhost& vhost, const Exchange& exchange, const Publication& wanted,
           const std::string& header) {
  const amqp::PropertyList list =
      *amqp::PropertyList::decode(std::string_view(header).substr(amqp::kContentHeaderSize));
  std::vector<std::string_view> keys{wanted.routing_key};
  CallRequester requester(call);
  if (auto error = check_message(requester, *exchange.record, list, keys)) return refused(*error);
  const auto meter = call.services.meter_of(vhost.record->name);
  const auto now = std::chrono::steady_clock::now();
  if (meter->is_full() || meter->is_over_rate(now)) {
    const std::string limit(meter->is_full() ? VhostQuota::kStoredBytes : VhostQuota::kPublishRate);
    return error_answer(429, "too_many_requests",
                        boost::json::string("the vhost has reached its limit " + limit));
  }
  meter->publish(1, now);
  std::vector<QueueId> queues;
  call.services.route(vhost, exchange,
                      {.keys = keys, .headers = list.headers.value_or(""), .properties = &list},
                      queues);
  const MessageRef message = make_message(*exchange.record, wanted, list);
  return Later([&call, queues = std::move(queues), message](Respond respond) {
    watch::Watches::see(call, {.kind = MessageStep::Kind::kPublished, .targets = queues}, message);
    if (queues.empty()) return respond(json_answer(json::object{{"routed", false}}));
    auto arrival = std::make_shared<Arrival>(queues.size(), std::move(respond));
    for (QueueId queue : queues) {
      call.services.publish_to(queue, {message}, Services::Arrival::kPublish,
                               [arrival](const PublishAnswer& answer) { arrival->take(answer); });
    }
  });
}

Reply publish(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const Vhost* vhost = call.vhost();
  if (!vhost) return not_found("vhost_not_found");
  const Exchange* exchange = vhost->find_exchange(exchange_name(call.name("name")));
  if (!exchange) return not_found("exchange_not_found");
  const Publication wanted = read_publication(*body);
  if (body->faults().any()) return bad_request(body->faults());
  const std::string header =
      header_from_json(wanted.properties, wanted.payload.size(), "/properties", body->faults());
  if (body->faults().any()) return bad_request(body->faults());
  if (auto error = check_message_size(call.config(), wanted.payload.size())) return refused(*error);
  if (auto refusal =
          check_publish(call, *exchange, std::array{std::string_view(wanted.routing_key)})) {
    return std::move(*refusal);
  }
  return send(call, *vhost, *exchange, wanted, header);
}

}  // namespace

void add_publish(RouteTable& table) {
  table.add("/api/exchanges/{vhost}/{name}/publish",
            {post(Need::kManagement, publish, kMaxPublish)});
}

}  // namespace coney::management
