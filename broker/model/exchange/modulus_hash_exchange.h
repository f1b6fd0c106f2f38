#pragma once
// Exchange type "x-modulus-hash" (RabbitMQ): a message goes to one of the destinations, chosen by
// the hash of its routing key modulo their number. Binding keys and arguments play no part, the
// order in which destinations were bound does. A change of the bindings moves most keys;
// x-consistent-hash moves few.

#include <memory>
#include <vector>

#include "broker/model/exchange/weighted_bindings.h"

namespace coney {

class ModulusHashExchange final : public WeightedBindings {
 public:
  static std::unique_ptr<BindingIndex> make(const amqp::Table& exchange_arguments);

  std::unique_ptr<BindingIndex> copy() const override {
    return std::make_unique<ModulusHashExchange>(*this);
  }
  void match(std::string_view routing_key, std::string_view headers,
             std::vector<DestinationIndex>& out) const override;
  void route(const RoutedMessage& message, std::vector<DestinationIndex>& out) const override;

 private:
  std::uint64_t weight_of(std::string_view) const override { return 1; }
  bool counts_destinations_once() const override { return true; }
};

}  // namespace coney
