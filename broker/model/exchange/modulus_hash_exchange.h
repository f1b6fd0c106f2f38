#pragma once
// Exchange type "x-modulus-hash" (RabbitMQ): a message goes to one of the destinations, chosen by
// the hash of its routing key modulo their number. Binding keys and arguments play no part, the
// order in which destinations were bound does. A change of the bindings moves most keys;
// x-consistent-hash moves few.

#include <boost/unordered/unordered_flat_set.hpp>
#include <map>
#include <memory>
#include <vector>

#include "broker/model/exchange/binding_index.h"

namespace coney {

class ModulusHashExchange final : public BindingIndex {
 public:
  static std::unique_ptr<BindingIndex> make(const amqp::Table& exchange_arguments);

  void add(std::string_view routing_key, const amqp::Table& arguments,
           DestinationIndex destination) override;
  void remove(std::string_view routing_key, const amqp::Table& arguments,
              DestinationIndex destination) override;
  void add_numbered(std::string_view routing_key, const amqp::Table& arguments,
                    DestinationIndex destination, BindingNumber number) override;
  void remove_numbered(std::string_view routing_key, const amqp::Table& arguments,
                       DestinationIndex destination, BindingNumber number) override;
  void match(std::string_view routing_key, std::string_view headers,
             std::vector<DestinationIndex>& out) const override;
  void route(const RoutedMessage& message, std::vector<DestinationIndex>& out) const override;
  bool empty() const override { return bindings_.empty(); }

 private:
  // Each destination once, in the order of its first binding.
  class Choices {
   public:
    const std::vector<DestinationIndex>& all() const { return all_; }
    void clear();
    void add(DestinationIndex destination);

   private:
    std::vector<DestinationIndex> all_;
    boost::unordered_flat_set<DestinationIndex> known_;
  };

  std::map<BindingNumber, DestinationIndex> bindings_;
  // Made anew for the next message when anything but a last binding has changed.
  mutable Choices choices_;
  mutable bool stale_ = false;
};

}  // namespace coney
