#pragma once
// The headers of SEND and MESSAGE frames that have a meaning for the broker. Pure.

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "amqp/properties.h"
#include "protocols/stomp/frame.h"

namespace coney {

struct KnownHeader {
  enum class Role : std::uint8_t {
    kText,  // It is a property of AMQP 0-9-1 with the same text.
    kPersistent,
    kPriority,
    kTimestamp,
    kDestination,
    kMessageId,
    kOfDelivery,  // In a SEND it is an ordinary header, and in a MESSAGE it is the broker's.
  };

  std::string_view name;
  Role role;
  std::optional<std::string_view> amqp::PropertyList::* text = nullptr;
};

// The texts come first, in the order in which a MESSAGE has them.
inline constexpr KnownHeader kKnownHeaders[] = {
    {"app-id", KnownHeader::Role::kText, &amqp::PropertyList::app_id},
    {"user-id", KnownHeader::Role::kText, &amqp::PropertyList::user_id},
    {"type", KnownHeader::Role::kText, &amqp::PropertyList::type},
    {"amqp-message-id", KnownHeader::Role::kText, &amqp::PropertyList::message_id},
    {"expiration", KnownHeader::Role::kText, &amqp::PropertyList::expiration},
    {"reply-to", KnownHeader::Role::kText, &amqp::PropertyList::reply_to},
    {"correlation-id", KnownHeader::Role::kText, &amqp::PropertyList::correlation_id},
    {"content-encoding", KnownHeader::Role::kText, &amqp::PropertyList::content_encoding},
    {"content-type", KnownHeader::Role::kText, &amqp::PropertyList::content_type},
    {"persistent", KnownHeader::Role::kPersistent},
    {"priority", KnownHeader::Role::kPriority},
    {"timestamp", KnownHeader::Role::kTimestamp},
    {"destination", KnownHeader::Role::kDestination},
    {"message-id", KnownHeader::Role::kMessageId},
    {"content-length", KnownHeader::Role::kOfDelivery},
    {"subscription", KnownHeader::Role::kOfDelivery},
    {"redelivered", KnownHeader::Role::kOfDelivery},
    {"ack", KnownHeader::Role::kOfDelivery},
};

// Returns null for an application's own header.
inline const KnownHeader* find_known_header(std::string_view name) {
  static constexpr auto kByHash = [] {
    std::array<const KnownHeader*, stomp::kNameHashes> table{};
    for (const KnownHeader& each : kKnownHeaders) table[stomp::hash_of_name(each.name)] = &each;
    return table;
  }();
  static_assert(std::ranges::count(kByHash, nullptr) == kByHash.size() - std::size(kKnownHeaders),
                "Two names have the same hash, so hash_of_name() needs other factors.");
  const KnownHeader* found = kByHash[stomp::hash_of_name(name)];
  return found && found->name == name ? found : nullptr;
}

}  // namespace coney
