#include "broker/protocols/stomp/stomp_subscriber.h"

#include <fmt/format.h>

#include "amqp/methods.h"
#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declare_rules.h"
#include "broker/client/exchange_requests.h"
#include "broker/client/queue_requests.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/protocols/stomp/message_frame.h"
#include "broker/protocols/stomp/stomp_declarations.h"
#include "broker/protocols/stomp/stomp_sender.h"
#include "protocols/limits.h"

namespace coney {
namespace {

using DestinationForm = stomp::Destination::Kind;

std::optional<stomp::Error> check_subscription_id(const stomp::Frame& frame) {
  const auto id = frame.find("id");
  if (!id) return std::nullopt;
  if (id->starts_with(stomp::kTempQueuePrefix)) {
    return stomp::Error{"Invalid id", fmt::format("{} 'id' may not start with {}\n", frame.name,
                                                  stomp::kTempQueuePrefix)};
  }
  if (id->size() <= limit::kSubscriptionId && amqp::is_utf8(*id)) return std::nullopt;
  return stomp::Error{"Invalid id", fmt::format("{} 'id' must be UTF-8 of at most {} bytes\n",
                                                frame.name, limit::kSubscriptionId)};
}

std::string consumer_tag_of(const stomp::Frame& frame) {
  return stomp_consumer_tag(frame.find("id"), frame.find("destination").value_or(""));
}

// "id='7'" or "destination='/queue/a'"
std::string subscription_text(std::string_view consumer_tag) {
  const char* header = stomp_subscription_id(consumer_tag) ? "id" : "destination";
  return fmt::format("{}='{}'", header, shown_in_stomp_error(consumer_tag.substr(2)));
}

}  // namespace

// ---- SUBSCRIBE ----

void StompSubscriber::subscribe(const stomp::Frame& frame) {
  const auto request = std::make_shared<Request>();
  if (const auto error = read(frame, *request)) return answers_.refuse(*error);
  if (channel_.subscriptions().consumers().find_tag(request->tag)) {
    return answers_.close(
        {"Duplicated subscription identifier",
         fmt::format("A subscription identified by '{}' already exists.", request->tag)});
  }
  switch (request->destination.kind) {
    case DestinationForm::kQueue:
      return queues_.declare(frame, request->queue.name, [this, request] { consume(request); });
    case DestinationForm::kExistingQueue:
      return consume(request);
    default:
      return declare(request);
  }
}

std::optional<stomp::Error> StompSubscriber::read(const stomp::Frame& frame, Request& request) {
  auto destination = stomp_destination_of(frame);
  if (auto* error = std::get_if<stomp::Error>(&destination)) return std::move(*error);
  if (auto error = check_subscription_id(frame)) return error;
  if (is_durable_subscription(frame) && !frame.find("id"))
    return stomp::Error{"Missing Header", "Header 'id' is required for durable subscriptions"};
  if (auto error = read_delivery(frame, request)) return error;
  request.destination = std::move(std::get<stomp::Destination>(destination));
  request.tag = consumer_tag_of(frame);
  request.queue.vhost = channel_.scope().vhost_name();
  const bool is_topic = request.destination.kind == DestinationForm::kTopic;
  if (is_topic) request.destination.exchange = channel_.scope().config().stomp.topic_exchange;
  if (is_topic || request.destination.kind == DestinationForm::kExchange)
    return describe_subscription_queue(frame, is_topic, request.destination.key, request.queue);
  request.queue.name = request.destination.key;
  return std::nullopt;
}

std::optional<stomp::Error> StompSubscriber::read_delivery(const stomp::Frame& frame,
                                                           Request& request) {
  request.ack = frame.find("ack").value_or("auto");
  if (request.ack != "auto" && request.ack != "client" && request.ack != "client-individual")
    return malformed_stomp_header("ack", "auto, client or client-individual");
  const Config& config = channel_.scope().config();
  request.prefetch = config.default_prefetch_is_global ? 0 : config.default_prefetch;
  if (const auto text = frame.find("prefetch-count")) {
    const auto count = stomp::parse_number<std::uint64_t>(*text);
    if (!count) return malformed_stomp_header("prefetch-count", "a number");
    request.prefetch = static_cast<std::uint16_t>(std::min<std::uint64_t>(*count, UINT16_MAX));
  }
  return describe_consumer(frame, request.arguments);
}

BindingRecord StompSubscriber::binding_of(const Request& request) {
  return {request.queue.vhost, request.destination.exchange, DestinationKind::kQueue,
          request.queue.name, request.destination.key};
}

// A queue that is not exclusive would stay behind if its binding or its consumer failed.
bool StompSubscriber::may_bind(const Request& request) {
  if (request.queue.exclusive) return true;
  ClientScope& client = channel_.scope();
  const BindingRecord binding = binding_of(request);
  const Question reads = queue_question(binding.vhost, Access::kRead, binding.destination);
  if (!client.passes(check_bind(client, binding)) || !client.passes(check_access(client, reads)))
    return false;
  const Exchange* exchange = client.vhost().find_exchange(binding.source);
  if (!exchange) {
    return client.passes(
        channel_error(ReplyCode::kNotFound, "no " + exchange_text(binding.source, binding.vhost)));
  }
  return exchange->record->type != "topic" ||
         client.passes(check_access(client, topic_question(client, binding.vhost, Access::kRead,
                                                           binding.source, binding.routing_key)));
}

void StompSubscriber::declare(const Shared& request) {
  channel_.scope().handles(amqp::QueueDeclare::kMethod.id);
  channel_.scope().authorise([this, request] {
    if (!may_bind(*request)) return;
    declare_queue(channel_.scope(), request->queue,
                  [this, request](const QueueCounts&) { bind(request); });
  });
}

void StompSubscriber::bind(const Shared& request) {
  channel_.scope().handles(amqp::QueueBind::kMethod.id);
  channel_.scope().authorise([this, request] {
    add_binding(channel_.scope(), binding_of(*request), [this, request] { consume(request); });
  });
}

void StompSubscriber::consume(const Shared& request) {
  const auto started = [this, request](const Consumer& consumer) {
    if (request->ack == "client") acknowledger_.add_cumulative(consumer.number);
    if (request->destination.kind == DestinationForm::kTopic) of_topics_.insert(consumer.number);
    answers_.accept();
  };
  channel_.scope().handles(amqp::BasicConsume::kMethod.id);
  channel_.scope().authorise([this, request, started] {
    Consumers& consumers = channel_.subscriptions().consumers();
    consumers.set_prefetch(request->prefetch);
    consumers.subscribe(
        {request->queue.name, request->tag, request->ack == "auto", false, request->arguments},
        started);
  });
}

// ---- the end of a subscription ----

void StompSubscriber::unsubscribe(const stomp::Frame& frame) {
  if (!frame.find("id") && !frame.find("destination")) {
    return answers_.refuse(
        {"Missing destination or id", "UNSUBSCRIBE must include a 'destination' or 'id' header"});
  }
  if (const auto error = check_subscription_id(frame)) return answers_.refuse(*error);
  const std::string tag = consumer_tag_of(frame);
  Consumers& consumers = channel_.subscriptions().consumers();
  const Consumer* consumer = consumers.find_tag(tag);
  if (!consumer) {
    return answers_.refuse({"No subscription found",
                            fmt::format("UNSUBSCRIBE must refer to an existing subscription.\n"
                                        "Subscription to \"{}\" not found.\n",
                                        subscription_text(tag))});
  }
  const bool deletes = of_topics_.contains(consumer->number) && is_durable_subscription(frame);
  channel_.scope().handles(amqp::BasicCancel::kMethod.id);
  consumers.cancel(tag, [this, deletes, number = consumer->number, queue = consumer->queue_name] {
    forget(number, false);
    deletes ? delete_durable_queue(queue) : answers_.accept();
  });
}

void StompSubscriber::delete_durable_queue(const std::string& name) {
  channel_.scope().handles(amqp::QueueDelete::kMethod.id);
  channel_.scope().authorise([this, name] {
    delete_queue(channel_.scope(), name, {}, [this](std::uint64_t) { answers_.accept(); });
  });
}

std::string StompSubscriber::cancelled(const Consumer& consumer) {
  forget(consumer.number, consumer.overdue);
  std::vector<stomp::Header> further;
  if (const auto id = stomp_subscription_id(consumer.tag)) further.push_back({"subscription", *id});
  return stomp::encode_error({"Server cancelled subscription",
                              fmt::format("The server has canceled a subscription.\n"
                                          "No more messages will be delivered for \"{}\".\n",
                                          subscription_text(consumer.tag))},
                             further);
}

void StompSubscriber::forget(ConsumerNumber consumer, bool has_lost_messages) {
  of_topics_.erase(consumer);
  acknowledger_.consumer_ends(consumer, has_lost_messages);
}

}  // namespace coney
