#pragma once
// Mutual authentication of two nodes. The caller sends its greeting, the other node answers with
// its own greeting and a proof, and the caller sends its proof. A proof covers both greetings, and
// each greeting has a random part, so no proof can be replayed. Pure except for the random part.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "persistence/groups/group_records.h"

namespace coney {

struct LinkGreeting {
  // Versions of the link protocol. Version 1 was never released, and is not supported.
  static constexpr std::uint64_t kOldestVersion = 2;
  static constexpr std::uint64_t kWithBatches = 3;  // One mail may carry a batch of messages.
  static constexpr std::uint64_t kWithTunnels = 4;
  static constexpr std::uint64_t kWithHandover = 4;  // See vote_handover.h.
  static constexpr std::uint64_t kWithSurveys = 4;   // See replica_survey.h.
  static constexpr std::uint64_t kEncrypted = 4;     // Links use TLS even without certificates.
  // Replication is paced (replication_lane.h), and mail shares messages (shared_messages.h).
  static constexpr std::uint64_t kWithPieces = 5;
  static constexpr std::uint64_t kWithWaitingDeadLetters = 5;

  std::uint64_t version = 5;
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
