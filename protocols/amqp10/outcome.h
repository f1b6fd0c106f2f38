#pragma once
// The outcomes of a delivery (section 3.4). See composite.h.

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocols/amqp10/composite.h"
#include "protocols/amqp10/error.h"

namespace amqp10 {

struct Accepted {
  static constexpr Descriptor kDescriptor{0x24, "amqp:accepted:list"};
  static void fields(auto& /*self*/, auto& /*field*/) {}
};

struct Rejected {
  static constexpr Descriptor kDescriptor{0x25, "amqp:rejected:list"};
  std::optional<Error> error{};

  static void fields(auto& self, auto& field) { field(self.error); }
};

struct Released {
  static constexpr Descriptor kDescriptor{0x26, "amqp:released:list"};
  static void fields(auto& /*self*/, auto& /*field*/) {}
};

struct Modified {
  static constexpr Descriptor kDescriptor{0x27, "amqp:modified:list"};
  bool delivery_failed = false;
  bool undeliverable_here = false;
  Value message_annotations{};

  static void fields(auto& self, auto& field) {
    field(self.delivery_failed);
    field(self.undeliverable_here);
    field(self.message_annotations);
  }
};

}  // namespace amqp10
