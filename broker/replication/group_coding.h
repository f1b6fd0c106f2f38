#pragma once
// Encodes the messages of a Raft group for the links between nodes. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "broker/model/message/parcel.h"
#include "broker/replication/group_message.h"

namespace coney {

std::string encode_raft_message(const RaftMessage& message);
// Returns nullopt if the bytes are malformed.
std::optional<RaftMessage> decode_raft_message(std::string_view bytes);

void write_group_message(ParcelWriter& to, const GroupMessage& message);
// REQUIRES: `bytes` is a part of `whole`, whose memory large entries continue to share.
std::optional<GroupMessage> decode_group_message(std::string_view bytes, const Payload& whole);

}  // namespace coney
