#pragma once
// The request with which a node joins or leaves a cluster or verifies its membership, and the
// answer. Both travel over a link, so both nodes know the secret. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/topology/queue_loss.h"
#include "persistence/definitions/records.h"

namespace coney {

struct JoinRequest {
  enum class Kind : std::uint8_t {
    kJoin = 1,
    kLeave,
    kVerify,   // Asks whether the sender is still a member.
    kAssess,   // Asks what the queues would lose without the sender. A node of 0.3.0 refuses.
    kRestore,  // The sender has a backup, and asks what the node is doing. A node of 0.3.0 refuses.
  };
  Kind kind{};
  std::string name;
  MemberId member{};
  QueueLosses losses{};  // With kLeave, for the audit log.
};

struct JoinAnswer {
  enum class Kind : std::uint8_t {
    kUndecided = 1,  // The answering node is in no cluster itself.
    kDone,
    kRefused,
  };
  Kind kind{};
  std::string reason{};             // With kRefused: the error text.
  std::uint64_t cluster = 0;        // Set in answer to kJoin and kVerify.
  std::vector<NodeRecord> nodes{};  // With kDone for kJoin: all nodes, including the new one.
  // In answer to kVerify: the node has heard from a metadata leader within the last five seconds.
  // A node of 0.2.0 does not send it.
  bool has_leader = false;
  QueueLosses losses{};  // With kDone for kAssess.
  // A backup_mark(). With kDone for kRestore, the cluster was restored from this backup. With
  // kRefused, the node is in no cluster, and was given this backup to restore.
  std::uint64_t backup = 0;
  bool has_begun_restore = false;  // The node no longer yields to another node with a backup.
};

std::string encode(const JoinRequest& request);
std::string encode(const JoinAnswer& answer);
std::optional<JoinRequest> decode_join_request(std::string_view bytes);
std::optional<JoinAnswer> decode_join_answer(std::string_view bytes);

}  // namespace coney
