#include "broker/bridge/federation_link.h"
#include "broker/model/exchange/federation_exchange.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_routes.h"

// A federated queue. It takes messages of the upstream's while consumers here have nothing to do,
// and only those that no consumer there wants.

namespace coney {
namespace {

class QueueLink final : public FederationLink {
 public:
  QueueLink(const BridgeContext& context, const BridgePlan& plan)
      : FederationLink(context, plan, "queue", plan.queue->name) {
    route_.queue = upstream_name_;
    route_.consumer_tag = plan.text("consumer-tag").value_or("federation-link-" + plan.name);
    route_.consumer_arguments = with_fields({{"x-priority", -1}});
    route_.exchange = "";
    route_.routing_key = name_;
    route_.mandatory = true;
  }

  void update(const BridgePlan& plan) override { plan_.queue_id = plan.queue_id; }

 private:
  static constexpr std::chrono::milliseconds kAskWhenBusy{20}, kAskWhenQuiet{250},
      kQuietAfter{1000};

  struct Demand {
    bool is_asked = false, wants_more = false;
  };

  void prepare_source(ClientSession& source) override {
    QueueRecord queue = *plan_.queue;
    queue.name = upstream_name_;
    provide_queue(source, queue);
  }

  bool wants_messages(Clock::time_point now) override {
    if (std::exchange(arrived_, transit_.arrived()) != transit_.arrived())
      arrived_at_ = ask_at_ = now;
    if (now >= ask_at_ && !demand_->is_asked) {
      ask_at_ = now + (now - arrived_at_ < kQuietAfter ? kAskWhenBusy : kAskWhenQuiet);
      ask_queue();
    }
    return demand_->wants_more;
  }

  void ask_queue() {
    demand_->is_asked = true;
    const auto then = [loop = context_.loop, wake = context_.wake,
                       demand = demand_](const QueueAnswer& answer) {
      loop->post([wake, demand, wants_more = answer.wants_more] {
        *demand = {false, wants_more};
        wake();
      });
    };
    Shard* shard = context_.server.shards.front();
    shard->deliver_task([shard, queue = plan_.queue_id, then] {
      shard->routes().tell(queue, StatusCall{}, {.then = then});
    });
  }

  // A message may go back and forth: each upstream has one entry, which counts.
  MessageRef convert(MessageRef message, bool redelivered) override {
    MessageDraft draft(*message);
    const amqp::Value* before = draft.headers.find(kReceivedFrom);
    amqp::Array places = before && before->as_array() ? *before->as_array() : amqp::Array();
    if (!before)
      draft.headers = with_fields({{"x-original-exchange", message->exchange()},
                                   {"x-original-routing-key", message->routing_key()}},
                                  std::move(draft.headers));
    std::uint64_t visits = 1;
    std::erase_if(places, [&](const amqp::Value& place) {
      const amqp::Table* entry = place.as_table();
      const amqp::Value* count = entry ? entry->find("visit-count") : nullptr;
      if (!count ||
          with_fields({{"uri", source_.uri().shown}, {"queue", upstream_name_}}, *entry) != *entry)
        return false;
      visits += static_cast<std::uint64_t>(count->as_integer().value_or(0));
      return true;
    });
    draft.headers.set(kReceivedFrom, amqp::Value::array(std::move(places)));
    return received(draft, redelivered, with_fields({{"visit-count", visits}}));
  }

  const std::shared_ptr<Demand> demand_ = std::make_shared<Demand>();
  std::uint64_t arrived_ = 0;
  Clock::time_point arrived_at_, ask_at_;
};

}  // namespace

std::unique_ptr<Bridge> make_queue_link(const BridgeContext& context, const BridgePlan& plan) {
  return std::make_unique<QueueLink>(context, plan);
}

}  // namespace coney
