#include "broker/model/exchange/random_exchange.h"

#include <random>
#include <string>

namespace coney {

std::optional<ArgumentFault> check_local_random_binding(const BindingCheck& binding) {
  if (!binding.routing_key.empty()) {
    return precondition_failed("Non empty binding '" + std::string(binding.routing_key) +
                               "' key not permitted");
  }
  if (binding.destination_queue_type == "classic") return std::nullopt;
  if (binding.destination_queue_type.empty()) {
    return precondition_failed("Destination not found");
  }
  return precondition_failed("Queue type rabbit_" + std::string(binding.destination_queue_type) +
                             "_queue not valid for this exchange type");
}

std::unique_ptr<BindingIndex> RandomExchange::make(const amqp::Table&) {
  return std::make_unique<RandomExchange>(std::random_device()());
}

void RandomExchange::add(std::string_view, const amqp::Table&, DestinationIndex destination) {
  destinations_.add(destination);
}

void RandomExchange::remove(std::string_view, const amqp::Table&, DestinationIndex destination) {
  destinations_.remove(destination);
}

void RandomExchange::match(std::string_view, std::string_view,
                           std::vector<DestinationIndex>& out) const {
  if (empty()) return;
  std::uint64_t any = state_->fetch_add(0x9E3779B97F4A7C15, std::memory_order_relaxed);
  any = (any ^ (any >> 30)) * 0xBF58476D1CE4E5B9;
  any = (any ^ (any >> 27)) * 0x94D049BB133111EB;
  out.push_back(destinations_.at((any ^ (any >> 31)) % destinations_.size()));
}

void RandomExchange::route(const RoutedMessage&, std::vector<DestinationIndex>& out) const {
  match({}, {}, out);
}

}  // namespace coney
