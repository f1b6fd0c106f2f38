#pragma once
// Exchange types "x-random" and "x-local-random" (RabbitMQ): each message goes to one of the
// destinations, any of them. The latter takes classic queues alone and prefers those of the
// client's node, which on a single node all of them are. Routing keys and headers play no part.

#include <atomic>
#include <memory>
#include <optional>

#include "broker/model/exchange/binding_index.h"
#include "broker/model/exchange/destination_set.h"
#include "broker/model/exchange/exchange_type.h"

namespace coney {

// x-local-random: classic queues with an empty routing key only.
std::optional<ArgumentFault> check_local_random_binding(const BindingCheck& binding);

class RandomExchange final : public BindingIndex {
 public:
  static std::unique_ptr<BindingIndex> make(const amqp::Table& exchange_arguments);
  // Equal seeds make equal choices.
  explicit RandomExchange(std::uint64_t seed)
      : state_(std::make_shared<std::atomic<std::uint64_t>>(seed)) {}

  std::unique_ptr<BindingIndex> copy() const override {
    return std::make_unique<RandomExchange>(*this);
  }
  void add(std::string_view routing_key, const amqp::Table& arguments,
           DestinationIndex destination) override;
  void remove(std::string_view routing_key, const amqp::Table& arguments,
              DestinationIndex destination) override;
  void match(std::string_view routing_key, std::string_view headers,
             std::vector<DestinationIndex>& out) const override;
  void route(const RoutedMessage& message, std::vector<DestinationIndex>& out) const override;
  bool decided_by_keys() const override { return false; }
  bool empty() const override { return destinations_.empty(); }

 private:
  DestinationSet destinations_;
  std::shared_ptr<std::atomic<std::uint64_t>> state_;  // Of SplitMix64; nothing is secret here.
};

}  // namespace coney
