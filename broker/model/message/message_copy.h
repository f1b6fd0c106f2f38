#pragma once
// Makes a message from another one. All code that does so comes here, because
// this is the one rule for the trailer:
// - BCC keys and a trailer with a path belong to the routing key, and go when the copy gets a new
// one.
// - An Amqp10Trailer always stays, and records which headers differ in the copy.
// The members begin with the values of the original, which outlives this object. Pure.

#include <string_view>

#include "broker/model/message/message.h"

namespace coney {

class MessageCopy {
 public:
  explicit MessageCopy(const Message& original);

  // Gives the copy a key that takes the place of those that its publisher chose.
  void readdress(std::string_view key);
  MessageRef finish() const;
  // Is for the caller who has brought an Amqp10Trailer up to date: no changes are recorded.
  MessageRef finish_with(std::string_view final_trailer) const;

  std::string_view exchange, routing_key, header, trailer;
  std::string_view body;  // The header and an Amqp10Trailer have to state its size.
  bool persistent, has_died, has_one_key;

 private:
  const Message& original_;
};

}  // namespace coney
