#pragma once
// Encodes the addresses that a node advertises to stream clients, for the other nodes. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "broker/shard/stream_addresses.h"

namespace coney {

std::string encode_addresses(const AdvertisedAddresses& addresses);
// Ignores further fields, which a newer version may append.
std::optional<AdvertisedAddresses> decode_addresses(std::string_view bytes);

}  // namespace coney
