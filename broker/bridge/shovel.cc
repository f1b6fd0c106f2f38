#include "broker/bridge/shovel.h"

#include "broker/bridge/declarations.h"
#include "broker/bridge/move/target_vhost.h"
#include "broker/bridge/shovel_conversion.h"
#include "broker/model/message/message_copy.h"
#include "broker/model/message/message_draft.h"
#include "broker/topology/parameter_component.h"

namespace coney {
namespace {

constexpr const char* kShovelPlaces[] = {"src-queue",   "src-exchange",  "src-exchange-key",
                                         "dest-queue",  "dest-exchange", "dest-exchange-key",
                                         "src-address", "dest-address"};

// Views into `given`.
void override_properties(const amqp::Table& given, amqp::PropertyList& list) {
  using List = amqp::PropertyList;
  constexpr std::pair<std::string_view, std::optional<std::string_view> List::*> kTexts[] = {
      {"app_id", &List::app_id},
      {"cluster_id", &List::cluster_id},
      {"content_encoding", &List::content_encoding},
      {"content_type", &List::content_type},
      {"correlation_id", &List::correlation_id},
      {"expiration", &List::expiration},
      {"message_id", &List::message_id},
      {"reply_to", &List::reply_to},
      {"type", &List::type},
      {"user_id", &List::user_id}};
  for (const auto& [key, value] : given) {
    const auto number = static_cast<std::uint64_t>(value.as_integer().value_or(0));
    if (key == "delivery_mode") list.delivery_mode = static_cast<std::uint8_t>(number);
    if (key == "priority") list.priority = static_cast<std::uint8_t>(number);
    if (key == "timestamp") list.timestamp = number;
    for (const auto& [name, member] : kTexts) {
      if (key == name) list.*member = *value.as_string();
    }
  }
}

// A server of AMQP 1.0 chooses the vhost itself if the URI names none.
std::vector<AmqpUri> uris_of_end(const BridgePlan& plan, const std::string& end) {
  return uris_in(plan.definition, end, plan.is_amqp10(end) ? "" : "/");
}

bool is_predeclared(const BridgePlan& plan, const std::string& end, const Config& config) {
  return plan.flag(end + "predeclared").value_or(config.shovels_are_predeclared);
}

// A static shovel may run on several nodes, which must not take each other's links.
std::optional<Amqp10Terminus> terminus_of_end(const BridgePlan& plan, const std::string& end,
                                              const ServerContext& server) {
  if (!plan.is_amqp10(end)) return std::nullopt;
  const bool is_source = end == "src-";
  const std::string id = (plan.parameter ? plan.cluster : server.node_name) + "-" + end + plan.id();
  const std::string name = is_source ? plan.text("src-consumer-name").value_or("") : "";
  return Amqp10Terminus{.role = is_source ? amqp10::kReceiver : amqp10::kSender,
                        .address = plan.text(end + "address").value_or(""),
                        .container_id = id,
                        .link_name = name.empty() ? id : name,
                        .is_settled = is_source ? !plan.acknowledges() : !plan.awaits_confirms(),
                        .may_declare = !is_predeclared(plan, end, server.config),
                        .consumer_arguments = plan.table("src-consumer-args")};
}

// A shovel of move_in that fetches a queue. With a user of its own it stays an ordinary publisher.
bool fetches_for_move(const BridgePlan& plan) {
  const auto queue = plan.text("dest-queue");
  const auto is_internal = [](const AmqpUri& uri) { return uri.host.empty() && uri.user.empty(); };
  return queue && queue == plan.text("src-queue") &&
         plan.name == std::string(kMoveShovelPrefix) + *queue && plan.awaits_confirms() &&
         std::ranges::all_of(uris_of_end(plan, "dest-"), is_internal);
}

class Shovel final : public Bridge {
 public:
  Shovel(const BridgeContext& context, const BridgePlan& plan)
      : Bridge(context, plan,
               {"Shovel " + plan.name, uris_of_end(plan, "src-"), uris_of_end(plan, "dest-"),
                terminus_of_end(plan, "src-", context.server),
                terminus_of_end(plan, "dest-", context.server)}) {
    const auto queue = plan.text("dest-queue");
    route_.consumer_tag = plan.text("src-consumer-name").value_or(route_.consumer_tag);
    route_.consumer_arguments = plan.table("src-consumer-args");
    route_.exchange = queue ? "" : plan.text("dest-exchange");
    route_.routing_key = queue ? queue : plan.text("dest-exchange-key");
    // A message of AMQP 1.0 may name no exchange of its own, and must not be dropped for that.
    route_.mandatory = queue || (is_from_amqp10_ && !route_.exchange);
    if (const auto count = plan.number("src-delete-after")) limit_to(*count);
  }

  amqp::Table fields() override {
    amqp::Table all = with_fields({{"name", plan_.name}, {"type", plan_.shovel_type()}});
    if (plan_.parameter) all.set("vhost", amqp::Value::text(plan_.vhost));
    if (state() == BridgeStatus::State::kStarting)
      return with_fields({{"state", "starting"}}, std::move(all));
    if (state() == BridgeStatus::State::kFailed)
      return with_fields({{"state", "terminated"}, {"reason", error()}}, std::move(all));
    for (const auto& [key, value] : places()) {
      std::string name = key;
      std::ranges::replace(name, '-', '_');
      all.set(name, value);
    }
    if (source_length_) all.set("src_messages", amqp::Value::int64(*source_length_));
    if (!refusal().empty()) all.set("reason", amqp::Value::text(refusal()));
    return with_fields({{"state", "running"},
                        {"blocked_status", blocked_status()},
                        {"src_protocol", plan_.text("src-protocol").value_or("amqp091")},
                        {"dest_protocol", plan_.text("dest-protocol").value_or("amqp091")},
                        {"forwarded", transit_.arrived()},
                        {"pending", transit_.size()},
                        {"remaining", left_after(transit_.arrived())},
                        {"remaining_unacked", left_after(transit_.arrived() + transit_.size())}},
                       std::move(all));
  }

 private:
  void prepare_source(ClientSession& source) override {
    run_declarations(plan_.definition.find("src-declarations"), source);
    const auto declared = [this, &source](std::string_view answer) {
      const auto queue = amqp::decode_arguments<amqp::QueueDeclareOk>(answer);
      if (!queue) return source.fail("cannot decode queue.declare-ok");
      route_.queue = queue->queue;
      if (plan_.name.starts_with(kMoveShovelPrefix)) source_length_ = queue->message_count;
      if (!limit_ && plan_.text("src-delete-after") == "queue-length")
        limit_to(queue->message_count);
    };
    // The empty name stands for the queue that the declarations have declared last.
    if (plan_.find("src-declarations") && plan_.text("src-queue") == "") return;
    if (!plan_.text("src-exchange")) return declare(source, "src-", declared);
    source.call(amqp::QueueDeclare{.exclusive = true},
                [this, &source, declared](std::string_view answer) {
                  declared(answer);
                  bind_to_exchange(source);
                });
  }

  void bind_to_exchange(ClientSession& source) const {
    const auto exchange = plan_.text("src-exchange");
    if (!exchange) return;
    source.call(amqp::QueueBind{.queue = route_.queue,
                                .exchange = *exchange,
                                .routing_key = plan_.text("src-exchange-key").value_or("")});
  }

  void check_source(ClientSession& source) override {
    bind_to_exchange(source);
    if (!source_length_) return;
    source.call(amqp::QueueDeclare{.queue = route_.queue, .passive = true},
                [this](std::string_view answer) {
                  if (const auto queue = amqp::decode_arguments<amqp::QueueDeclareOk>(answer))
                    source_length_ = queue->message_count;
                });
  }

  void send(const Message& message) override {
    if (!target_) return Bridge::send(message);
    sending_.push_back(MessageCopy(message).finish());
  }

  void end_sending() override {
    if (sending_.empty() || !target_) return;
    const auto confirm = [this, before = sent_,
                          count = sending_.size()](const moving::Stored& stored) {
      if (stored.answer.gone && destination_.session())
        return destination_.session()->fail(std::string(stored.obstacle));
      for (std::size_t n = 0; n != count; ++n)
        on_confirm(before + n + 1, false, stored.answer.has_taken(n));
    };
    sent_ += sending_.size();
    const Transfer marks{std::min<std::uint64_t>(redelivered_, sending_.size())};
    redelivered_ -= marks.redelivered;
    target_->store(plan_.text("dest-queue").value_or(""), std::exchange(sending_, {}), marks,
                   confirm);
  }

  void prepare_destination(ClientSession& destination) override {
    if (fetches_for_move(plan_)) target_.emplace(context_, destination_.uri().vhost);
    sent_ = 0;
    run_declarations(plan_.definition.find("dest-declarations"), destination);
    if (plan_.text("dest-queue")) return declare(destination, "dest-", {});
    if (route_.exchange && !route_.exchange->empty())
      destination.call(amqp::ExchangeDeclare{.exchange = *route_.exchange, .passive = true});
  }

  void declare(ClientSession& at, const std::string& end, const ClientSession::Then& then) const {
    const QueueRecord queue{.name = *plan_.text(end + "queue"),
                            .durable = true,
                            .arguments = plan_.table(end + "queue-args")};
    if (!is_predeclared(plan_, end, context_.server.config)) return provide_queue(at, queue, then);
    at.call(amqp::QueueDeclare{.queue = queue.name, .passive = true}, then);
  }

  bool wants_messages(Clock::time_point now) override {
    const auto age = std::chrono::duration_cast<std::chrono::seconds>(now - began_);
    const bool is_done =
        (limit_ && transit_.arrived() >= *limit_) || (lifetime_ && age.count() >= *lifetime_);
    if (is_done && !std::exchange(is_deleted_, true))
      context_.server.topology->submit({}, DeleteParameter{plan_.vhost, "shovel", plan_.name});
    return !is_done;
  }

  std::uint64_t room() const override {
    return limit_ ? *limit_ - std::min(*limit_, transit_.arrived() + transit_.size()) : UINT64_MAX;
  }

  MessageRef convert(MessageRef message, bool redelivered) override {
    if (target_ && redelivered) ++redelivered_;
    if (is_to_amqp10_)
      return conversion_.to_amqp10(std::move(message), context_.server.wall_clock());
    if (is_from_amqp10_) message = conversion_.to_amqp091(std::move(message));
    if (!tells_origin_ && !tells_time_ && properties_.empty()) return message;
    MessageDraft draft(*message);
    override_properties(properties_, draft.properties);
    if (tells_time_)
      draft.headers.set(
          "x-shovelled-timestamp",
          amqp::Value::int64(std::chrono::system_clock::to_time_t(context_.server.wall_clock())));
    if (tells_origin_) {
      draft.prepend("x-shovelled", with_fields({{"shovelled-by", plan_.cluster},
                                                {"shovel-type", plan_.shovel_type()},
                                                {"shovel-name", plan_.name},
                                                {"shovel-vhost", plan_.vhost}},
                                               places()));
    }
    return draft.finish();
  }

  void limit_to(std::int64_t count) {
    limit_ = static_cast<std::uint64_t>(count);
    route_.prefetch = route_.prefetch == 0 ? count : std::min(route_.prefetch, count);
  }
  amqp::Value left_after(std::uint64_t count) const {
    return limit_
               ? amqp::Value::int64(static_cast<std::int64_t>(*limit_ - std::min(*limit_, count)))
               : amqp::Value::text("unlimited");
  }
  const char* blocked_status() {
    const BridgeSession* to = destination_.session();
    if (to && to->is_blocked()) return "blocked";
    return !refusal().empty() || (to && !to->may_publish()) ? "flow" : "running";
  }
  amqp::Table places() const {
    amqp::Table all =
        with_fields({{"src-uri", source_.uri().shown}, {"dest-uri", destination_.uri().shown}});
    for (const char* key : kShovelPlaces) {
      if (const amqp::Value* value = plan_.find(key)) all.append(key, *value);
    }
    return all;
  }

  const bool is_from_amqp10_ = plan_.is_amqp10("src-"), is_to_amqp10_ = plan_.is_amqp10("dest-");
  ShovelConversion conversion_{plan_, context_.server.config.amqp10};
  const amqp::Table properties_ = plan_.table("dest-publish-properties");
  const bool tells_origin_ = plan_.flag("dest-add-forward-headers") == true;
  const bool tells_time_ = plan_.flag("dest-add-timestamp-header") == true;
  const std::optional<std::int64_t> lifetime_ =
      plan_.number("src-delete-after-duration");  // seconds
  const Clock::time_point began_ = Clock::now();
  std::optional<std::uint64_t> limit_;         // messages
  std::optional<std::int64_t> source_length_;  // The ready messages at the last check.
  bool is_deleted_ = false;
  // Only if fetches_for_move(). They belong to the present connection of the destination.
  std::optional<moving::TargetVhost> target_;
  std::vector<MessageRef> sending_;
  PublishSequence sent_ = 0;
  std::uint64_t redelivered_ = 0;  // Not sent yet. A queue delivers these before all others.
};

}  // namespace

std::unique_ptr<Bridge> make_shovel(const BridgeContext& context, const BridgePlan& plan) {
  return std::make_unique<Shovel>(context, plan);
}

}  // namespace coney
