#pragma once
// Which destinations an exchange sends a message to: it knows routing keys, binding arguments and
// the numbers that its owner gave to queues and exchanges, nothing else. Any number of threads may
// call the const methods at once.

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "broker/model/exchange/routed_message.h"

namespace coney {

// The owner's number for a queue or exchange.
using DestinationIndex = std::uint32_t;
// Bindings have ascending numbers in the order in which they were made.
using BindingNumber = std::uint64_t;

class BindingIndex {
 public:
  virtual ~BindingIndex() = default;
  // Takes constant time, because the copy shares what neither of the two changes.
  virtual std::unique_ptr<BindingIndex> copy() const = 0;

  // REQUIRES: `arguments` passed the type's check_binding; the same (key, arguments, destination)
  // is added at most once. The same destination with another key or other arguments is another
  // binding.
  virtual void add(std::string_view routing_key, const amqp::Table& arguments,
                   DestinationIndex destination) = 0;
  // Removes what add() got with equal parameters; a binding that is not there is ignored.
  virtual void remove(std::string_view routing_key, const amqp::Table& arguments,
                      DestinationIndex destination) = 0;
  // As add() and remove(), for types whose choice depends on the order of the bindings. The others
  // need not look at the number.
  virtual void add_numbered(std::string_view routing_key, const amqp::Table& arguments,
                            DestinationIndex destination, BindingNumber /*number*/) {
    add(routing_key, arguments, destination);
  }
  virtual void remove_numbered(std::string_view routing_key, const amqp::Table& arguments,
                               DestinationIndex destination, BindingNumber /*number*/) {
    remove(routing_key, arguments, destination);
  }
  // Appends the matching destinations; one of them may be appended more than once.
  // `headers` is the message's encoded headers table without its length, empty when absent.
  virtual void match(std::string_view routing_key, std::string_view headers,
                     std::vector<DestinationIndex>& out) const = 0;
  // The same for a message as a whole: what its keys match. Types that choose one destination per
  // message, or that look at other properties, do it here.
  virtual void route(const RoutedMessage& message, std::vector<DestinationIndex>& out) const {
    if (message.keys.size() == 1) return match(message.keys.front(), message.headers, out);
    match_keys(message, out);
  }
  // Appends the destinations whose keys match a RoutedMessage::path. Only a topic
  // exchange finds any. Unlike in match(), a `*` stands for a level, which may contain dots.
  virtual void match_path(std::string_view /*path*/, std::vector<DestinationIndex>& /*out*/) const {
  }
  // Do all messages with equal keys go the same way?
  virtual bool decided_by_keys() const { return true; }
  virtual bool empty() const = 0;

 private:
  // For a message with CC or BCC. `out` must not grow with the keys times the destinations.
  virtual void match_keys(const RoutedMessage& message, std::vector<DestinationIndex>& out) const;
};

}  // namespace coney
