#include "broker/model/exchange/modulus_hash_exchange.h"

#include <algorithm>

#include "broker/model/exchange/erlang_hash.h"

namespace coney {

void ModulusHashExchange::Choices::clear() {
  all_.clear();
  known_.clear();
}

void ModulusHashExchange::Choices::add(DestinationIndex destination) {
  if (known_.insert(destination).second) all_.push_back(destination);
}

std::unique_ptr<BindingIndex> ModulusHashExchange::make(const amqp::Table&) {
  return std::make_unique<ModulusHashExchange>();
}

void ModulusHashExchange::add(std::string_view routing_key, const amqp::Table& arguments,
                              DestinationIndex destination) {
  const BindingNumber last = bindings_.empty() ? 0 : bindings_.rbegin()->first;
  add_numbered(routing_key, arguments, destination, last + 1);
}

void ModulusHashExchange::add_numbered(std::string_view, const amqp::Table&,
                                       DestinationIndex destination, BindingNumber number) {
  const auto at = bindings_.emplace(number, destination).first;
  stale_ |= std::next(at) != bindings_.end();
  if (!stale_) choices_.add(destination);
}

void ModulusHashExchange::remove(std::string_view routing_key, const amqp::Table& arguments,
                                 DestinationIndex destination) {
  const auto found = std::find_if(bindings_.rbegin(), bindings_.rend(),
                                  [&](const auto& one) { return one.second == destination; });
  if (found == bindings_.rend()) return;
  remove_numbered(routing_key, arguments, destination, found->first);
}

void ModulusHashExchange::remove_numbered(std::string_view, const amqp::Table&, DestinationIndex,
                                          BindingNumber number) {
  stale_ |= bindings_.erase(number) != 0;
}

void ModulusHashExchange::match(std::string_view routing_key, std::string_view,
                                std::vector<DestinationIndex>& out) const {
  if (empty()) return;
  if (stale_) {
    choices_.clear();
    for (const auto& [number, destination] : bindings_) choices_.add(destination);
    stale_ = false;
  }
  const auto& all = choices_.all();
  out.push_back(all[erlang_hash(routing_key) % all.size()]);
}

void ModulusHashExchange::route(const RoutedMessage& message,
                                std::vector<DestinationIndex>& out) const {
  if (!message.keys.empty()) match(message.keys.front(), {}, out);
}

}  // namespace coney
