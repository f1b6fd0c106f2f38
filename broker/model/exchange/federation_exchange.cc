#include "broker/model/exchange/federation_exchange.h"

#include "broker/model/exchange/fanout_exchange.h"
#include "broker/model/message/message_draft.h"

namespace coney {
namespace {

amqp::Value value_or_void(const amqp::Table* table, std::string_view key) {
  const amqp::Value* value = table ? table->find(key) : nullptr;
  return value ? *value : amqp::Value{};
}

class FederationExchange final : public FanoutExchange {
 public:
  explicit FederationExchange(const amqp::Table& arguments)
      : downstream_{value_or_void(&arguments, "x-downstream-name"),
                    value_or_void(&arguments, "x-downstream-vhost")},
        max_hops_(*arguments.find("x-max-hops")->as_integer()) {}

  std::unique_ptr<BindingIndex> copy() const override {
    return std::make_unique<FederationExchange>(*this);
  }
  bool decided_by_keys() const override { return false; }
  void match(std::string_view key, std::string_view headers,
             std::vector<DestinationIndex>& out) const override {
    if (downstream_.may_get(headers, max_hops_)) FanoutExchange::match(key, headers, out);
  }

 private:
  const FederatedPlace downstream_;
  const std::int64_t max_hops_;
};

}  // namespace

// Older versions of RabbitMQ name no vhost: then all of the cluster is meant.
bool FederatedPlace::is_among(const amqp::Array& places) const {
  return std::ranges::any_of(places, [this](const amqp::Value& place) {
    const amqp::Value its = value_or_void(place.as_table(), "vhost");
    return cluster.as_string() && value_or_void(place.as_table(), "cluster-name") == cluster &&
           (!its.as_string() || !vhost.as_string() || its == vhost);
  });
}

bool FederatedPlace::may_get(std::string_view headers, std::int64_t max_hops) const {
  const amqp::Value header = header_in(headers, kReceivedFrom);
  const amqp::Array* places = header.as_array();
  return !places || (std::ssize(*places) < max_hops && !is_among(*places));
}

std::unique_ptr<BindingIndex> make_federation_index(const amqp::Table& exchange_arguments) {
  return std::make_unique<FederationExchange>(exchange_arguments);
}

std::optional<ArgumentFault> check_federation_declare(const amqp::Table& exchange_arguments) {
  const amqp::Value* hops = exchange_arguments.find("x-max-hops");
  if (!hops) return precondition_failed("Argument x-max-hops missing");
  if (hops->tag != 'l') return precondition_failed("Argument x-max-hops must be of type long");
  return std::nullopt;
}

}  // namespace coney
