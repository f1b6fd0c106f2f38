#include "broker/base/log/log.h"
#include "broker/client/exchange_requests.h"
#include "broker/protocols/amqp10/amqp10_session.h"
#include "broker/protocols/amqp10/answer_link.h"
#include "broker/protocols/amqp10/browser_link.h"
#include "broker/protocols/amqp10/consumer_link.h"
#include "broker/protocols/amqp10/link_attacher.h"
#include "broker/protocols/amqp10/reply_link.h"
#include "protocols/amqp10/outcome.h"

// Links on which the client receives.

namespace coney {

namespace condition = amqp10::condition;

namespace {

// Returns the name of a link property that is no integer, if there is one.
std::optional<std::string_view> add_consumer_arguments(const amqp10::Value& properties,
                                                       amqp::Table& arguments) {
  using Names = std::pair<std::string_view, std::string_view>;
  for (const auto& [property, argument] :
       {Names{"rabbitmq:priority", "x-priority"},
        Names{"rabbitmq:consumer-timeout", "x-consumer-timeout"}}) {
    const std::optional<amqp10::Value> value = properties.find(property);
    if (!value) continue;
    const std::optional<std::int64_t> number = value->as_integer();
    if (!number) return property;
    arguments.set(argument, amqp::Value::int64(*number));
  }
  return std::nullopt;
}

}  // namespace

void LinkAttacher::attach_source() {
  const auto source = amqp10::decode<amqp10::Source>(attach_.source);
  if (!source) return refuse({condition::kInvalidField, "Attach refused: source_required"});
  source_ = *source;
  terms_.address = source_.address.value_or("");
  terms_.max_message_size = attach_.max_message_size.value_or(0);
  if (terms_.send_mode == amqp10::kSendsMixed) terms_.send_mode = amqp10::kSendsUnsettled;
  if (source_.dynamic) {
    if (std::ranges::count(source_.capabilities, "rabbitmq:volatile-queue") != 0)
      return attach_replies();
    if (std::ranges::count(source_.capabilities, "temporary-topic") != 0) {
      if (const auto topic = make_temporary_topic()) attach_from_address(*topic);
      return;
    }
    return declare_dynamic_queue([this] {
      describe_dynamic(source_);
      attach_queue(terms_.own_queue);
    });
  }
  if (terms_.address == amqp10::kManagementAddress) {
    if (!is_pair()) return;
    terms_.send_mode = amqp10::kSendsSettled;
    answer_source("move", {}, false);
    session_.links().add(std::make_unique<AnswerLink>(session_, terms_));
  } else if (const auto address =
                 permitted(amqp10::parse_source(terms_.address), source_.capabilities)) {
    attach_from_address(*address);
  }
}

void LinkAttacher::attach_from_address(const amqp10::Address& address) {
  if (address.kind == amqp10::Address::Kind::kQueue) return attach_queue(address.name);
  if (address.kind == amqp10::Address::Kind::kQueueOrNew) {
    return declare_if_missing(address.name, [this, name = address.name] { attach_queue(name); });
  }
  if (source_.durable != 0 && source_.expiry_policy == "never") {
    return refuse({condition::kNotImplemented,
                   "durable subscriptions are not supported; bind a durable queue to the exchange, "
                   "and consume from /queues/NAME"});
  }
  declare_own_queue("amq.gen-", [this, address] {
    describe_dynamic(source_);
    client_.authorise([this, address] {
      add_binding(client_,
                  {.vhost = client_.vhost_name(),
                   .source = address.name,
                   .destination = terms_.own_queue,
                   .routing_key = address.key},
                  [this] { attach_queue(terms_.own_queue); });
    });
  });
}

void LinkAttacher::attach_replies() {
  if (terms_.send_mode != amqp10::kSendsSettled) {
    return refuse({condition::kNotImplemented,
                   "a source with rabbitmq:volatile-queue needs the snd-settle-mode 'settled'"});
  }
  const Consumer* consumer =
      session_.subscriptions().consumers().consume_replies(free_consumer_tag());
  if (!consumer) return;
  terms_.address = amqp10::queue_address(consumer->queue_name);
  describe_dynamic(source_);
  answer_source("move", {}, false);
  session_.links().add_consumer(consumer->number,
                                std::make_unique<ReplyLink>(session_, terms_, *consumer));
}

void LinkAttacher::attach_queue(const std::string& name) {
  client_.authorise([this, name] {
    const CatalogQueue* queue = client_.find_readable_queue(name);
    if (!queue) return;
    terms_.queue = name;
    FilteredSource kind = FilteredSource::kStream;
    if (queue->settings->type != QueueType::kStream)
      kind =
          source_.distribution_mode == "copy" ? FilteredSource::kBrowser : FilteredSource::kQueue;
    SourceFilters filters = read_source_filters(source_.filter, kind);
    if (filters.refusal) {
      return refuse({filters.is_invalid ? condition::kInvalidField : condition::kNotImplemented,
                     std::move(*filters.refusal)});
    }
    if (!filters.left_out.empty()) {
      log::warning(log::Category::kChannel,
                   "link {} of connection {} gets messages without these filters: {}",
                   quoted_in_error(terms_.name), client_.connection().identity().title(),
                   filters.left_out);
    }
    if (kind != FilteredSource::kBrowser) return subscribe(*queue, std::move(filters));
    answer_source("copy", filters.accepted, false);
    BrowserLink::Source source{queue->id, std::move(filters.accepted)};
    if (!filters.expression.empty()) source.filter = MessageFilter::make(filters.expression);
    session_.links().add(std::make_unique<BrowserLink>(session_, terms_, std::move(source)));
  });
}

void LinkAttacher::subscribe(const CatalogQueue& queue, SourceFilters filters) {
  if (const auto wrong = add_consumer_arguments(attach_.properties, filters.arguments)) {
    return refuse({condition::kInvalidField,
                   "the link property '" + std::string(*wrong) + "' has to be an integer"});
  }
  const auto subscribed = [this, settings = queue.settings,
                           accepted = std::move(filters.accepted)](const Consumer& consumer) {
    const bool is_stream = settings->type == QueueType::kStream;
    answer_source(is_stream ? "copy" : "move", accepted, is_stream);
    session_.links().add_consumer(
        consumer.number,
        std::make_unique<ConsumerLink>(session_, terms_, consumer, *settings, accepted));
  };
  session_.subscriptions().consumers().subscribe(
      {.queue = queue.record->name,
       .tag = free_consumer_tag(),
       .no_ack = terms_.send_mode == amqp10::kSendsSettled,
       .arguments = std::move(filters.arguments),
       .has_link_credit = true,
       .filter = std::move(filters.expression)},
      subscribed);
}

// It is empty if the broker has to make one up.
std::string_view LinkAttacher::free_consumer_tag() {
  const bool is_free =
      terms_.name.size() <= UINT8_MAX && !session_.subscriptions().consumers().has(terms_.name);
  return is_free ? terms_.name : std::string_view();
}

void LinkAttacher::answer_source(std::string_view mode, std::string_view filters, bool is_stream) {
  const std::string released = amqp10::encoded(amqp10::Released{});
  amqp10::Source source = source_;
  source.distribution_mode = mode;
  source.filter = amqp10::Value::of(filters);
  source.default_outcome = amqp10::Value::of(released);
  source.capabilities = {};
  if (source.outcomes.empty()) {
    source.outcomes = {amqp10::Accepted::kDescriptor.name, amqp10::Rejected::kDescriptor.name,
                       amqp10::Released::kDescriptor.name, amqp10::Modified::kDescriptor.name};
  }
  const std::string own_end = amqp10::encoded(source);
  amqp10::Attach attach = answer();
  attach.source = amqp10::Value::of(own_end);
  attach.target = attach_.target;
  if (is_stream) attach.offered_capabilities = {"AMQP_FILTEX_PROP_V1_0", "AMQP_FILTEX_SQL_V1_0"};
  if (terms_.address == amqp10::kManagementAddress) attach.properties = attach_.properties;
  session_.catch_errors(nullptr);
  session_.wire().send(attach);
}

}  // namespace coney
