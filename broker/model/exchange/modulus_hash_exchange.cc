#include "broker/model/exchange/modulus_hash_exchange.h"

#include "broker/model/exchange/erlang_hash.h"

namespace coney {

std::unique_ptr<BindingIndex> ModulusHashExchange::make(const amqp::Table&) {
  return std::make_unique<ModulusHashExchange>();
}

void ModulusHashExchange::match(std::string_view routing_key, std::string_view,
                                std::vector<DestinationIndex>& out) const {
  if (!empty()) out.push_back(owner_of(erlang_hash(routing_key) % bucket_count()));
}

void ModulusHashExchange::route(const RoutedMessage& message,
                                std::vector<DestinationIndex>& out) const {
  if (!message.keys.empty()) match(message.keys.front(), {}, out);
}

}  // namespace coney
