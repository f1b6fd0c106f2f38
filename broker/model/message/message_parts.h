#pragma once
// The fields of the types that occur both in mail for other nodes and in the messages of Raft
// groups. persistence/fields.h describes the encoding.

#include <type_traits>

#include "persistence/message_facts.h"

namespace coney {

// A writer passes a const value to visit_parts(), and a reader a mutable one.
template <typename T, typename Wanted>
concept Part = std::is_same_v<std::remove_const_t<T>, Wanted>;

void visit_parts(auto& fields, Part<DeliveryCounts> auto& one) {
  fields(one.returned);
  fields(one.acquired);
}
void visit_parts(auto& fields, Part<MessageFacts> auto& one) {
  fields(one.time);
  fields(one.counts);
  fields(one.redelivered);
}

}  // namespace coney
