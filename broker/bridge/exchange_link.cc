#include <set>

#include "broker/bridge/federation_link.h"
#include "broker/model/exchange/federation_exchange.h"

// A federated exchange. The upstream gets a queue for it, and in front of that a gate: an exchange
// that is bound as the one here is. Nobody can ask which bindings a gate has, so each connection
// makes a new one, "A" or "B", and then deletes the other.

namespace coney {
namespace {

class ExchangeLink final : public FederationLink {
 public:
  ExchangeLink(const BridgeContext& context, const BridgePlan& plan)
      : FederationLink(context, plan, "exchange", plan.exchange->name) {
    route_.exchange = name_;
  }

  void update(const BridgePlan& plan) override {
    if (plan.bindings == plan_.bindings) return;
    plan_.bindings = plan.bindings;
    has_other_bindings_ = true;
    context_.wake();
  }

 private:
  using Bound = std::set<std::pair<std::string, std::string>>;  // key, encoded arguments

  std::string gate(char letter) const { return route_.queue + ' ' + letter; }

  std::string queue_name() const {
    constexpr std::size_t kLongest = 253;
    std::string name = "federation: " + upstream_name_ + " -> " + plan_.cluster;
    if (source_.uri().vhost != plan_.vhost) name += ":" + plan_.vhost;
    if (source_.uri().vhost != plan_.vhost || upstream_name_ != name_) name += ":" + name_;
    return name.size() <= kLongest ? name : "federation: " + plan_.id() + " -> " + plan_.cluster;
  }

  void prepare_source(ClientSession& source) override {
    route_.queue = queue_name();
    bound_.clear();
    source.call(
        amqp::ExchangeDeclare{.exchange = upstream_name_, .passive = true}, {}, [this, &source] {
          const ExchangeRecord& here = *plan_.exchange;
          source.call(amqp::ExchangeDeclare{.exchange = upstream_name_,
                                            .type = here.type,
                                            .durable = here.durable,
                                            .auto_delete = here.auto_delete,
                                            .arguments = encoded_arguments(here.arguments)});
        });
    QueueRecord queue{.name = route_.queue,
                      .durable = true,
                      .arguments = with_fields({{"x-internal-purpose", "federation"}})};
    for (const std::string key : {"expires", "message-ttl", "queue-type"}) {
      if (const amqp::Value* value = plan_.find(key)) queue.arguments.set("x-" + key, *value);
    }
    provide_queue(source, queue);
    source.call(
        amqp::ExchangeDeclare{.exchange = gate('A'), .passive = true},
        [this, &source](std::string_view) { open_gate(source, 'B', 'A'); },
        [this, &source] { open_gate(source, 'A', 'B'); });
  }

  // It is auto-delete, and so goes with the queue.
  void open_gate(ClientSession& source, char letter, char old) {
    letter_ = letter;
    const amqp::Table arguments = with_fields({{"x-downstream-name", plan_.cluster},
                                               {"x-downstream-vhost", plan_.vhost},
                                               {"x-internal-purpose", "federation"},
                                               {"x-max-hops", max_hops_}});
    source.call(amqp::ExchangeDeclare{.exchange = gate(letter),
                                      .type = "x-federation-upstream",
                                      .durable = true,
                                      .auto_delete = true,
                                      .internal = true,
                                      .arguments = encoded_arguments(arguments)});
    source.call(amqp::QueueBind{.queue = route_.queue, .exchange = gate(letter)});
    bind_as_here(source);
    source.call(amqp::ExchangeDelete{.exchange = gate(old)});
  }

  void bind_as_here(ClientSession& source) {
    has_other_bindings_ = false;
    Bound wanted;
    for (const BindingPtr& binding : plan_.bindings) {
      if (const auto arguments = arguments_upstream(source, binding->arguments))
        wanted.emplace(binding->routing_key, encoded_arguments(*arguments));
    }
    call_for<amqp::ExchangeBind>(source, wanted, bound_);
    call_for<amqp::ExchangeUnbind>(source, bound_, wanted);
    bound_ = std::move(wanted);
  }

  template <typename Method>
  void call_for(ClientSession& source, const Bound& these, const Bound& but) const {
    for (const auto& each : these) {
      if (!but.contains(each)) call_for<Method>(source, each);
    }
  }

  template <typename Method>
  void call_for(ClientSession& source, const Bound::value_type& binding) const {
    source.call(Method{.destination = gate(letter_),
                       .source = upstream_name_,
                       .routing_key = binding.first,
                       .arguments = binding.second});
  }

  // A missing exchange ends the connection, and the next one declares everything again. An exchange
  // that was deleted and declared anew has only lost its bindings, so each check repeats some.
  void check_source(ClientSession& source) override {
    constexpr std::size_t kBindingsPerCheck = 500;
    source.call(amqp::ExchangeDeclare{.exchange = upstream_name_, .passive = true});
    source.call(amqp::QueueBind{.queue = route_.queue, .exchange = gate(letter_)});
    auto next = bound_.upper_bound(last_checked_);
    for (std::size_t left = std::min(kBindingsPerCheck, bound_.size()); left != 0; --left) {
      if (next == bound_.end()) next = bound_.begin();
      last_checked_ = *next++;
      call_for<amqp::ExchangeBind>(source, last_checked_);
    }
  }

  // None: the binding has come as far as it may, or from that upstream.
  std::optional<amqp::Table> arguments_upstream(const ClientSession& source,
                                                const amqp::Table& arguments) const {
    const amqp::Value* from = arguments.find(kBoundFrom);
    amqp::Array places = from && from->as_array() ? *from->as_array() : amqp::Array();
    const amqp::Value* left =
        !places.empty() && places[0].as_table() ? places[0].as_table()->find("hops") : nullptr;
    const std::int64_t hops =
        left ? std::clamp<std::int64_t>(left->as_integer().value_or(0), 0, max_hops_ + 1) - 1
             : max_hops_;
    if (hops <= 0 || upstream(source).is_among(places)) return std::nullopt;
    places.insert(
        places.begin(),
        amqp::Value::table(with_fields({{"cluster-name", plan_.cluster},
                                        {"exchange", plan_.vhost + ":" + name_ + " " + letter_},
                                        {"hops", amqp::Value{'s', hops}},
                                        {"vhost", plan_.vhost}})));
    amqp::Table result = arguments;
    result.set(kBoundFrom, amqp::Value::array(std::move(places)));
    return result;
  }

  static FederatedPlace upstream(const ClientSession& source) {
    return {source.cluster_name(), amqp::Value::text(source.uri().vhost)};
  }

  bool wants_messages(Clock::time_point) override {
    if (has_other_bindings_) bind_as_here(*source_.channel());
    return true;
  }

  MessageRef convert(MessageRef message, bool redelivered) override {
    MessageDraft draft(*message);
    if (!here_.may_get(draft.properties.headers.value_or(""), max_hops_)) return {};
    const FederatedPlace from = upstream(*source_.channel());
    return received(draft, redelivered,
                    with_fields({{"cluster-name", from.cluster}, {"vhost", from.vhost}}));
  }

  void clean_up(ClientSession& source) override {
    if (plan_.text("resource-cleanup-mode") != "never")
      source.call(amqp::QueueDelete{.queue = route_.queue});
  }

  const FederatedPlace here_{amqp::Value::text(plan_.cluster), amqp::Value::text(plan_.vhost)};
  const std::int64_t max_hops_ =
      std::min<std::int64_t>(plan_.number("max-hops").value_or(1), INT16_MAX);
  char letter_ = 'A';
  Bound bound_;
  Bound::value_type last_checked_;
  bool has_other_bindings_ = false;
};

}  // namespace

std::unique_ptr<Bridge> make_exchange_link(const BridgeContext& context, const BridgePlan& plan) {
  return std::make_unique<ExchangeLink>(context, plan);
}

}  // namespace coney
