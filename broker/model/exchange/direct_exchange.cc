#include "broker/model/exchange/direct_exchange.h"

namespace coney {

std::unique_ptr<BindingIndex> DirectExchange::make(const amqp::Table&) {
  return std::make_unique<DirectExchange>();
}

void DirectExchange::add(std::string_view routing_key, const amqp::Table&,
                         DestinationIndex destination) {
  keys_.edit(routing_key).add(destination);
}

void DirectExchange::remove(std::string_view routing_key, const amqp::Table&,
                            DestinationIndex destination) {
  DestinationSet& destinations = keys_.edit(routing_key);
  destinations.remove(destination);
  if (destinations.empty()) keys_.erase(routing_key);
}

void DirectExchange::match(std::string_view routing_key, std::string_view,
                           std::vector<DestinationIndex>& out) const {
  if (const DestinationSet* found = keys_.find(routing_key)) found->append_to(out);
}

}  // namespace coney
