#pragma once
// Builds and reads the messages and values of AMQP 1.0 for tests. A malformed message is thrown as
// std::runtime_error.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "protocols/amqp10/sections.h"

namespace coney::client::v10 {

struct Timestamp {
  std::int64_t milliseconds = 0;
};
struct Encoded {
  std::string bytes;  // One whole value.
};
using Item = std::variant<bool, std::int32_t, std::uint32_t, std::int64_t, std::uint64_t, Timestamp,
                          std::string, Encoded>;
using Entries = std::vector<std::pair<std::string, Item>>;

Encoded encoded_item(const Item& item);
// The keys of annotations, filters and link properties are symbols. All others are strings.
Encoded symbol_map(const Entries& entries);
Encoded string_map(const Entries& entries);
Encoded described(std::string_view descriptor, const Item& item);

// Empty parts are left out, except for the body.
struct Message {
  std::string body{};  // It becomes one data section.
  std::optional<amqp10::Header> header = amqp10::Header{.durable = true};
  Entries annotations{};
  std::optional<amqp10::Properties> properties{};
  Entries application_properties{};
  std::optional<Item> value{};  // It takes the place of `body`.

  // The sections from the properties to the end of the body.
  std::string bare() const;
  std::string encoded() const;
};

// A request for the address /management. It refers to `method` and `path`.
Message management_request(std::string_view method, std::string_view path,
                           const Entries& fields = {});

// A whole message from the broker. The views that its methods return point into `bytes`.
struct Delivery {
  std::uint32_t id = 0;
  bool is_settled = false;
  std::uint32_t transfers = 0;
  std::string bytes{};

  amqp10::Sections sections() const;
  amqp10::Header header() const;
  amqp10::Properties properties() const;
  // The content of the first section of the body.
  std::string_view body() const { return sections().first_body.data(); }
  // Returns null if the message has no such annotation.
  amqp10::Value annotation(std::string_view key) const;
};

}  // namespace coney::client::v10
