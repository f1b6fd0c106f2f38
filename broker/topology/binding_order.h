#pragma once
// A BindingSet is ordered by addresses. Events and changes need an order that repeats in every run.

#include <algorithm>
#include <vector>

#include "broker/topology/catalog.h"

namespace coney {

inline std::vector<BindingPtr> in_order(const BindingSet& bindings) {
  std::vector<BindingPtr> ordered(bindings.begin(), bindings.end());
  std::ranges::sort(ordered, [](const BindingPtr& one, const BindingPtr& other) {
    if (one->source != other->source) return one->source < other->source;
    if (one->routing_key != other->routing_key) return one->routing_key < other->routing_key;
    return binding_identity(*one) < binding_identity(*other);
  });
  return ordered;
}

}  // namespace coney
