#pragma once
// The kinds of message on a link between nodes, which is the message's first byte. A number is
// never given to another kind, and a node ignores the kinds that it does not know.
//
// On Lane::kMessages only kTunnel occurs. Any other first byte there is the number of the shard
// that has sent a batch of mail, and the second byte is the batch's recipient.

#include <cstdint>
#include <string>
#include <string_view>

namespace coney {

enum class LinkMessage : std::uint8_t {
  kAlarm = 0,  // The reason of the sender's memory or disk alarm; empty if the alarm has cleared.

  // These are for the metadata log.
  kRaft = 1,
  kProposal = 2,
  kPass = 3,       // The sender does not need its turn to propose.
  kApplied = 4,    // The sender's shards have all entries up to this one.
  kLocations = 5,  // The sender's queue locations, and the nodes that it has links to.
  kAskLocations = 6,
  kRestoreGuard = 7,
  kClusterVersion = 8,
  kNodeList = 9,
  kDeclaration = 10,  // See broker/topology/remote_declarations.h.

  kVhostUse = 0x7B,         // See VhostMeters::take_news().
  kStreamAddresses = 0x7C,  // See advertised_addresses.h.
  kStopping = 0x7D,         // The sender is about to stop; see vote_handover.h.
  kOvertakingBatch = 0x7E,  // Mail for a shard that must not wait behind other mail.
  kConnectionCounts = 0x7F,
  kTunnel = 0xFF,  // See tunnels.h. No shard of a cluster's node has this number.
};

// As the recipient of a batch, this names the NodeListener instead of a shard.
constexpr char kForListener = '\xFF';

inline std::string link_message(LinkMessage kind, std::string_view content = {}) {
  return std::string(1, static_cast<char>(kind)).append(content);
}

// REQUIRES: the message is not empty.
inline LinkMessage kind_of(std::string_view message) {
  return static_cast<LinkMessage>(message.front());
}

}  // namespace coney
