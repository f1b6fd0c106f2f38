#pragma once
// The two ends of a link (section 3.5). See composite.h.

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocols/amqp10/composite.h"

namespace amqp10 {

struct Source {
  static constexpr Descriptor kDescriptor{0x28, "amqp:source:list"};
  std::optional<std::string_view> address{};
  std::uint32_t durable = 0;  // 0 is no; 1 keeps the configuration, and 2 the unsettled state too.
  std::optional<std::string_view> expiry_policy{};
  std::uint32_t timeout = 0;
  bool dynamic = false;
  Value dynamic_node_properties{};
  std::optional<std::string_view> distribution_mode{};
  Value filter{};
  Value default_outcome{};
  Symbols outcomes{};
  Symbols capabilities{};

  static void fields(auto& self, auto& field) {
    field.string(self.address);
    field(self.durable);
    field.symbol(self.expiry_policy);
    field(self.timeout);
    field(self.dynamic);
    field(self.dynamic_node_properties);
    field.symbol(self.distribution_mode);
    field(self.filter);
    field(self.default_outcome);
    field(self.outcomes);
    field(self.capabilities);
  }
};

struct Target {
  static constexpr Descriptor kDescriptor{0x29, "amqp:target:list"};
  std::optional<std::string_view> address{};
  std::uint32_t durable = 0;
  std::optional<std::string_view> expiry_policy{};
  std::uint32_t timeout = 0;
  bool dynamic = false;
  Value dynamic_node_properties{};
  Symbols capabilities{};

  static void fields(auto& self, auto& field) {
    field.string(self.address);
    field(self.durable);
    field.symbol(self.expiry_policy);
    field(self.timeout);
    field(self.dynamic);
    field(self.dynamic_node_properties);
    field(self.capabilities);
  }
};

// The target of a link that declares transactions.
inline constexpr Descriptor kCoordinator{0x30, "amqp:coordinator:list"};

}  // namespace amqp10
