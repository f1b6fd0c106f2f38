#pragma once
// How two nodes make sure of each other. The one that dials begins with its greeting, the other
// answers with its own and a proof, the first one answers with its proof. Proofs are about both
// greetings, which have a random part each: none can be used again. Pure but for the random part.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "persistence/groups/group_records.h"

namespace coney {

struct LinkGreeting {
  // Of what is said on the links. Version 1 was in no release, and is not understood.
  static constexpr std::uint64_t kOldestVersion = 2;
  static constexpr std::uint64_t kWithRuns = 3;  // mail may have several messages
  static constexpr std::uint64_t kWithTunnels = 4;
  static constexpr std::uint64_t kEncrypted = 4;  // Also without certificates.
  std::uint64_t version = 4;
  std::uint64_t lane = 0;
  MemberId member{};
  std::uint64_t run = 0;
  std::uint64_t session = 0;  // the same for all connections that belong together
  std::uint64_t shards = 0;   // that the node has
};

// With a random part.
std::string encode_greeting(const LinkGreeting& greeting);
std::optional<LinkGreeting> decode_greeting(std::string_view bytes);

enum class LinkSide : char { kDials = 'd', kAccepts = 'a' };
std::string link_proof(std::string_view secret, LinkSide side, std::string_view dials,
                       std::string_view accepts);
bool is_link_proof(std::string_view given, std::string_view secret, LinkSide side,
                   std::string_view dials, std::string_view accepts);

}  // namespace coney
