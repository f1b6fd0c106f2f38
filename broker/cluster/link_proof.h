#pragma once
// Mutual authentication of two nodes. The caller sends its greeting, the other node answers with
// its own greeting and a proof, and the caller sends its proof. A proof covers both greetings, and
// each greeting has a random part, so no proof can be replayed. Pure except for the random part.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/node_versions.h"
#include "persistence/groups/group_records.h"

namespace coney {

struct LinkGreeting {
  std::uint64_t version = link_version::kCurrent;
  std::uint64_t lane = 0;
  MemberId member{};
  std::uint64_t incarnation = 0;
  std::uint64_t session = 0;  // Shared by all connections of one link.
  std::uint64_t shards = 0;   // The number of shards of the node.
};

// Adds the random part.
std::string encode_greeting(const LinkGreeting& greeting);
std::optional<LinkGreeting> decode_greeting(std::string_view bytes);

enum class LinkSide : char { kDials = 'd', kAccepts = 'a' };
std::string link_proof(std::string_view secret, LinkSide side, std::string_view dials,
                       std::string_view accepts);
bool is_link_proof(std::string_view given, std::string_view secret, LinkSide side,
                   std::string_view dials, std::string_view accepts);

}  // namespace coney
