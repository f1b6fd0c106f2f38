#include "broker/cluster/advertised_addresses.h"

#include "persistence/fields.h"

namespace coney {

// The port 0 stands for an address that is not set.
std::string encode_addresses(const AdvertisedAddresses& addresses) {
  std::string bytes;
  FieldWriter fields(bytes);
  for (const auto* each : {&addresses.plain, &addresses.tls}) {
    const StreamAddress address = each->value_or(StreamAddress());
    fields(address.host);
    fields(std::uint64_t{address.port});
  }
  return bytes;
}

std::optional<AdvertisedAddresses> decode_addresses(std::string_view bytes) {
  AdvertisedAddresses addresses;
  FieldReader fields(bytes);
  for (auto* each : {&addresses.plain, &addresses.tls}) {
    std::string host;
    std::uint64_t port = 0;
    fields(host);
    fields(port);
    if (!fields.ok() || port > UINT16_MAX) return std::nullopt;
    if (port != 0) *each = StreamAddress{std::move(host), static_cast<std::uint16_t>(port)};
  }
  return addresses;
}

}  // namespace coney
