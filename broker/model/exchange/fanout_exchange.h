#pragma once
// Exchange type "fanout": a message goes to every destination, whatever its key and headers.

#include <memory>

#include "broker/model/exchange/binding_index.h"
#include "broker/model/exchange/destination_set.h"

namespace coney {

class FanoutExchange : public BindingIndex {
 public:
  static std::unique_ptr<BindingIndex> make(const amqp::Table& exchange_arguments);

  std::unique_ptr<BindingIndex> copy() const override {
    return std::make_unique<FanoutExchange>(*this);
  }
  void add(std::string_view routing_key, const amqp::Table& arguments,
           DestinationIndex destination) override;
  void remove(std::string_view routing_key, const amqp::Table& arguments,
              DestinationIndex destination) override;
  void match(std::string_view routing_key, std::string_view headers,
             std::vector<DestinationIndex>& out) const override;
  void route(const RoutedMessage& message, std::vector<DestinationIndex>& out) const override {
    match({}, message.headers, out);
  }
  bool empty() const override { return destinations_.empty(); }

 private:
  DestinationSet destinations_;
};

}  // namespace coney
